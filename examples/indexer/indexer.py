"""A small indexer: it follows one node, and knows how much each key has received since it began."""

import json
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.request import Request, urlopen


class Indexer:
    def __init__(self, url):
        self.url = url
        # The outputs of each block in the node's chain, by the block's id, oldest first.
        self.blocks = {self._info()["lib"]: []}

    def received(self, key, confirmations=0):
        """Counts only the blocks that have at least this many blocks on top of them."""
        blocks = list(self.blocks.values())[: -confirmations or None]
        return sum(output["value"] for outputs in blocks for output in outputs if output["pk"] == key)

    def sync(self):
        """Reads the blocks that are new. Returns False if the node doesn't answer."""
        new = []
        try:
            block_id = self._info()["tip"]
            while block_id not in self.blocks:
                block = self._block(block_id)
                new.append((block_id, outputs_of(block)))
                block_id = block["header"]["parent_block"]
        except (OSError, HTTPException):
            return False
        self._roll_back_to(block_id)
        self.blocks.update(reversed(new))
        return True

    def _roll_back_to(self, block_id):
        """After a reorganisation, the blocks above the common ancestor are no longer in the chain."""
        while next(reversed(self.blocks)) != block_id:
            self.blocks.popitem()

    def _info(self):
        info = self._ask("/cryptarchia/info")
        return info.get("cryptarchia_info", info)

    def _block(self, block_id):
        try:
            block = self._ask(f"/cryptarchia/blocks/{block_id}")
        except HTTPError:
            # Embedded nodes have the route of an earlier release.
            block = self._ask("/storage/block", block_id)
        if block is None:
            raise OSError(f"the node lacks block {block_id}")
        return block

    def _ask(self, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        with urlopen(Request(self.url + path, data, {"Content-Type": "application/json"}), timeout=5) as answer:
            return json.load(answer)


def outputs_of(block):
    outputs = []
    for signed in block["transactions"]:
        tx = signed["mantle_tx"]
        # A transfer is an operation on real nodes, and a field of its own on embedded ones.
        for part in [tx.get("ledger_tx", {}), *(op["payload"] for op in tx["ops"])]:
            outputs += part.get("outputs", [])
    return outputs
