Feature: Money reaches its owner

  Background:
    Given I have deployment config override "cryptarchia.slot_activation_coeff.denominator" as "2"
    And the genesis block has the following wallet resources:
      | account_index | token_count | token_amount |
      | 7             | 3           | 60000        |
      | 8             | 1           | 40000        |
    And I have a cluster with capacity of 2 nodes
    And I start nodes with wallet resources:
      | node_name | account_index | wallet_name | connected_to |
      | SHOP      | 8             | BAKER       | HOME         |
      | HOME      | 7             | GUEST       |              |

  Scenario: A guest pays the baker
    When I send 2 transactions of 300 LGO each from wallet "GUEST" to wallet "BAKER"
    And I send one transaction with 3 outputs of 50 LGO each from wallet "GUEST" to wallet "BAKER"
    Then wallet "GUEST" has all submitted transactions settled in 100 seconds
    And wallet "BAKER" has exactly 6 outputs and 40750 LGO in 100 seconds
    And wallet "GUEST" has 0 or less encumbered outputs in 100 seconds

  Scenario: A prepared payment leaves the mempools for good
    When I prepare transfer transaction "BREAD" of 20 LGO from wallet "GUEST" to wallet "BAKER"
    Then transaction "BREAD" is not included in 5 seconds
    When I submit prepared transaction "BREAD" to nodes:
      | node_name |
      | SHOP      |
    Then transaction "BREAD" is included on node "HOME" in 100 seconds
    And transaction "BREAD" remains not pending in mempool of all nodes for 2 blocks in 100 seconds

  Scenario: Wallets pay each other in cycles, and one is emptied
    When I perform continuous transactions on user wallets with 2 coin split outputs of 4000 LGO, 2 transactions of 100 LGO each for 2 cycles and timeout of 200 seconds with 0 epochs headroom
    And I drain wallet "BAKER" into "GUEST"
    Then wallet "BAKER" has exactly 0 LGO in 100 seconds
    And I log wallet balances for all wallets
