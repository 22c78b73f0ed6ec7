using Synod.Contracts;
using Synod.Registers.Changes;
using Synod.Registers.Contents;
using Synod.Registers.Core;
using Synod.Registers.Requests;
using Synod.Registers.Scans;

namespace Synod.Registers.Repair;

/// <summary>
/// Writes registers again without changing them. Their lengths are not known beforehand, so those of the last ones
/// decide how many are in progress.
/// </summary>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="rounds">Writes registers.</param>
/// <param name="ended">Gets the entry of each written register, and null for each failure.</param>
internal sealed class Rewrites(RegisterContext context, ChangeRounds rounds, Action<ScanEntry?> ended)
{
    /// <summary>Enough for two round trips on a long link. More bytes would only wait in its queue.</summary>
    private const int BytesMax = 2 << 20;
    private const int CountMin = 4;
    private const int CountMax = 1024;

    /// <summary>The writes in progress.</summary>
    public int Count { get; private set; }

    public bool HasRoom => Count < CountMin || (Count < CountMax && Count * rounds.RepairBytes < BytesMax);

    public void Begin(in ScanEntry entry)
    {
        Count++;
        rounds.Add(entry.Key, KeyHash.Of(entry.Key.Span), new PendingChange
        {
            Request = new Rewrite(this, entry),
            Deadline = context.Now + context.Options.RequestTimeout,
        });
    }

    private void End(ScanEntry? written)
    {
        Count--;
        ended(written);
    }

    private sealed class Rewrite(Rewrites owner, ScanEntry entry) : ReadRequest(entry.Key)
    {
        internal override bool IsOfClient => false;

        internal override PeerLane Lane => PeerLane.Bulk;

        public override void Done(in RegisterView state) =>
            owner.End(entry with { HasPayload = state.Payload is not null });

        public override void Fail(RegisterFailure failure) => owner.End(null);
    }
}
