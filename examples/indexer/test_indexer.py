"""Run with: nomos-run up net.scenario.ts --clock fast -- pytest"""

import json
import os
import time
from urllib.error import HTTPError
from urllib.request import urlopen

import pytest
from indexer import Indexer

NODE = "validator-2"
BOB = os.environ["NOMOS_WALLET_BOB"]
CAROL = os.environ["NOMOS_WALLET_CAROL"]


def control(path, **body):
    """Makes a call of the control API. It returns once its effect was seen."""
    try:
        with urlopen(os.environ["NOMOS_CONTROL"] + path, json.dumps(body).encode()) as answer:
            return json.load(answer)
    except HTTPError as error:
        message = json.load(error)["error"]["message"]
    pytest.fail(f"{path}: {message}")


def pay(to, amount, **options):
    return control("/pay", **{"from": "alice"}, to=to, amount=amount, **options)["transaction"]


def sync(indexer):
    deadline = time.monotonic() + 60
    while not indexer.sync():
        assert time.monotonic() < deadline, "the node doesn't answer"
        time.sleep(0.1)


@pytest.fixture
def indexer():
    indexer = Indexer(os.environ["NOMOS_API_VALIDATOR_2"])
    sync(indexer)
    return indexer


def test_confirmations(indexer):
    before = indexer.received(BOB)
    control("/wait", transaction=pay("bob", 5))
    control("/mine", blocks=3)
    sync(indexer)
    assert indexer.received(BOB, confirmations=3) == before + 5


def test_restart(indexer):
    before = indexer.received(BOB)
    control(f"/nodes/{NODE}/stop")
    assert not indexer.sync()

    payment = pay("bob", 10)
    control("/wait", transaction=payment)
    control(f"/nodes/{NODE}/start")
    control("/wait", transaction=payment)
    sync(indexer)
    assert indexer.received(BOB) == before + 10


def test_partition(indexer):
    before = indexer.received(BOB)
    control("/links/partition", targets=NODE)
    payment = pay("bob", 20, via="validator-0")
    control("/wait", transaction=payment, on="validator-0")
    sync(indexer)
    assert indexer.received(BOB) == before

    control("/links/heal")
    control("/wait", transaction=payment)
    sync(indexer)
    assert indexer.received(BOB) == before + 20


def test_reorganisation(indexer):
    bob, carol = indexer.received(BOB), indexer.received(CAROL)
    payment = pay("bob", 30, via=NODE, reversible=True)
    sync(indexer)
    assert indexer.received(BOB) == bob + 30

    control("/reorg", transaction=payment, to="carol")
    sync(indexer)
    assert (indexer.received(BOB), indexer.received(CAROL)) == (bob, carol + 30)
