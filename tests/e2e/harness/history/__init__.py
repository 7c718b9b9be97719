"""Writes every kind of data that a cluster stores, and verifies that data with other releases.

The upgrade tests and the archives in tests/data use it. Each module writes one kind, as far as the cluster's feature level allows.
"""

from collections.abc import Iterable

from ..cluster import Cluster
from . import access, groups, settings, topics, transactions
from .common import Contents, feature_level
from .groups import call_coordinator

__all__ = ["History", "call_coordinator", "feature_level"]


class History:
    """The data of one cluster. Each of the `parts` describes in JSON what one call of `write` has stored."""

    def __init__(self, cluster: Cluster, parts: Iterable[Contents] = ()) -> None:
        self.cluster, self.parts = cluster, list(parts)

    def write(self, name: str) -> None:
        """The names of all new topics, consumer groups and users begin with `name`."""
        cluster, level, serial = self.cluster, feature_level(self.cluster), len(self.parts)
        self.parts.append(topics.write(cluster, name) | groups.write(cluster, name, level) | settings.write(cluster, name, level, serial) |
                          access.write(cluster, name, level, serial) | transactions.write(cluster, name, level))

    def verify(self) -> None:
        for contents in self.parts:
            for kind in (topics, groups, access, transactions):
                kind.verify(self.cluster, contents)
        settings.verify(self.cluster, self.parts)

    def end_transactions(self) -> None:
        """Commits half of the open transactions, and aborts the others. `verify` then expects these results."""
        transactions.end(self.cluster, self.parts)
