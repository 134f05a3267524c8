@chains
Feature: Nodes find one chain

  Background:
    Given the cluster uses cryptarchia security parameter 30
    And I have deployment config override "cryptarchia.slot_activation_coeff.denominator" as "2"

  @quick
  Scenario: A late node downloads the chain
    Given I have a cluster with capacity of 2 nodes
    And we use IBD peers
    And all peers must be mode online after startup in 40 seconds
    And I start node "EARLY"
    When node "EARLY" is at height 3 in 200 seconds
    And I start peer node "LATE" connected to node "EARLY"
    Then node "LATE" has at least 1 peers within 20 seconds
    And all nodes have at least 4 blocks and converged to within 0 blocks in 200 seconds

  Rule: A node that was away catches up

    Scenario Outline: One of several nodes is away
      Given I have a cluster with capacity of <nodes> nodes
      And I start node "HUB"
      And I start peer node "AWAY" connected to node "HUB"
      When I stop node "AWAY"
      And node "HUB" alone reaches height <height> in 300 seconds
      And I restart node "AWAY"
      Then all nodes have at least <height> blocks and converged to within 0 blocks in 200 seconds

      Examples:
        | nodes | height |
        | 2     | 3      |
        | 3     | 5      |

  Scenario: A node goes on from a saved state
    Given I have a cluster with capacity of 1 nodes
    And I will create a snapshot "evening" of all nodes when stopping
    And I start node "SOLO"
    When node "SOLO" is at height 6 in 200 seconds
    And I stop all nodes
    And I will initialize started nodes from snapshot "evening" source node "SOLO"
    And I start node "SOLO"
    Then node "SOLO" is at height 6 in 1 seconds
