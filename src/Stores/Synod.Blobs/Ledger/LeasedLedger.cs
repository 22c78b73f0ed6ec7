using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>A version of the ledger on which a reader may rely until the end of its lease.</summary>
internal readonly record struct LeasedLedger(CopyLedger Ledger, Instant End)
{
    public bool HoldsAt(Instant now) => now < End;
}
