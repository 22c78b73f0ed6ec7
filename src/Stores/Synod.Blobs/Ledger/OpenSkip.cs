using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>A skip that this process writes into the ledger, and what its uploads have used it for.</summary>
internal sealed class OpenSkip
{
    public OpenSkip(Skip skip, BlobNode node)
    {
        Skip = skip;
        var written = node.Ledger.UpdateAsync(ledger =>
        {
            // An earlier process or an earlier attempt has opened it, and its uploads are not known.
            HasMissed |= ledger.Skips.Contains(skip);
            return ledger.Open(skip);
        });
        Written = written;
        Settled = SettleAsync(node, written);
    }

    public Skip Skip { get; }

    public Task Written { get; }

    /// <summary>Ends when every status counts the skip.</summary>
    public Task Settled { get; }

    public Instant SettledAt { get; private set; } = Instant.Never;

    /// <summary>The rounds that use it and have not ended.</summary>
    public int Rounds { get; set; }

    /// <summary>Whether the owner lacks a chunk. Only its own check then removes the skip.</summary>
    public bool HasMissed { get; set; }

    /// <summary>Until this time, uploads do not wait for the owner.</summary>
    public Instant LateUntil { get; set; } = new(long.MinValue);

    public bool IsNeedlessAt(Instant now) =>
        Written.IsCompletedSuccessfully && Rounds == 0 && !HasMissed && LateUntil <= now;

    private async Task SettleAsync(BlobNode node, Task<CopyLedger> written)
    {
        await node.Ledger.SettleAsync(await written);
        SettledAt = node.Actor.Now;
    }
}
