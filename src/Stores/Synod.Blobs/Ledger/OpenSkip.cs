using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>A skip that this process writes into the ledger, and what its uploads have used it for.</summary>
internal sealed class OpenSkip
{
    private OpenSkip(Skip skip) => Skip = skip;

    public Skip Skip { get; }

    public Task Written { get; private set; } = null!;

    /// <summary>Ends when every status counts the skip.</summary>
    public Task Settled { get; private set; } = null!;

    public Instant SettledAt { get; private set; } = Instant.Never;

    /// <summary>The rounds that use it and have not ended.</summary>
    public int Rounds { get; set; }

    /// <summary>Whether the owner lacks a chunk. Only its own check then removes the skip.</summary>
    public bool HasMissed { get; set; }

    /// <summary>Until this time, uploads do not wait for the owner.</summary>
    public Instant LateUntil { get; set; } = new(long.MinValue);

    /// <summary>Opens skips in one write, because several writes of the ledger would make each other fail.</summary>
    public static List<OpenSkip> OpenAll(List<Skip> skips, BlobNode node)
    {
        var opened = skips.ConvertAll(static skip => new OpenSkip(skip));
        var written = node.Ledger.UpdateAsync(
            ledger => opened.Aggregate(ledger, static (changed, open) => open.AddTo(changed)));
        foreach (var open in opened)
        {
            open.Written = written;
            open.Settled = open.SettleAsync(node, written);
        }
        return opened;
    }

    public bool IsNeedlessAt(Instant now) =>
        Written.IsCompletedSuccessfully && Rounds == 0 && !HasMissed && LateUntil <= now;

    private CopyLedger AddTo(CopyLedger ledger)
    {
        // An earlier process or an earlier attempt has opened it, and its uploads are not known.
        HasMissed |= ledger.Skips.Contains(Skip);
        return ledger.Open(Skip);
    }

    private async Task SettleAsync(BlobNode node, Task<CopyLedger> written)
    {
        await node.Ledger.SettleAsync(await written);
        SettledAt = node.Actor.Now;
    }
}
