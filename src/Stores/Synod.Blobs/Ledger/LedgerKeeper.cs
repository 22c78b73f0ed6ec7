using Synod.Blobs.Metadata;
using Synod.Blobs.Placement;
using Synod.Paxos;

namespace Synod.Blobs.Ledger;

/// <summary>
/// Reads and changes the <see cref="CopyLedger"/> for one process. A read is a lease: the process may rely on it for a
/// short time, and a writer waits until all readers have its version or their leases have ended. It runs on the actor.
/// </summary>
internal sealed class LedgerKeeper(BlobNode node)
{
    /// <summary>It counts from the beginning of the read.</summary>
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    /// <summary>The clock of a reader can be slower than that of the writer.</summary>
    private static readonly TimeSpan LeaseOfOthers = Lease * 1.1;

    private static readonly TimeSpan ReadEvery = TimeSpan.FromMilliseconds(500);

    private Instant _leaseEnd = new(long.MinValue);
    private bool _hasRegistered;

    /// <summary>The last version for which a check of this process has waited; null before the first one.</summary>
    private ulong? _settledCheck;

    /// <summary>When this process has first seen the version that it knows.</summary>
    private Instant _learnedAt;

    /// <summary>Ends when no status counts on more copies than the layout of the known version has.</summary>
    private Task _copiesSettled = Task.CompletedTask;

    /// <summary>Ends when a peer reports another version.</summary>
    private TaskCompletionSource _acknowledged = new();

    /// <summary>Ends when a peer reports a version that this process does not know.</summary>
    private TaskCompletionSource _outdated = new();

    /// <summary>The newest version that this process has seen; null before its first read.</summary>
    public CopyLedger? Known { get; private set; }

    /// <summary>Null unless this process has registered, because writers wait only for registered readers.</summary>
    public LeasedLedger? Leased => _hasRegistered && Known!.Readers.Contains(Self) ? new(Known, _leaseEnd) : null;

    private NodeId Self => node.Environment.Self;

    private MemberRoll Roll => node.Environment.Placement!.Roll()
        ?? throw new BlobException(BlobFailure.Unavailable, "This node does not belong to a cluster yet.");

    /// <summary>Renews the lease for as long as the process runs.</summary>
    public async Task RunAsync()
    {
        for (var hasWarned = false; ;)
        {
            _outdated = new TaskCompletionSource();
            var pause = node.Actor.DelayAsync(node.Placement.IsOn ? ReadEvery : node.Options.RetryAfter);
            try
            {
                if (node.Placement.IsOn)
                {
                    await FollowAsync();
                }
                hasWarned = false;
            }
            catch (BlobException e)
            {
                if (!hasWarned)
                {
                    node.Environment.Warn(e.Message);
                }
                hasWarned = true;
            }
            await Task.WhenAny(pause, _outdated.Task);
        }
    }

    /// <summary>A peer has reported that it has read this version.</summary>
    public void Hear(ulong number)
    {
        var acknowledged = _acknowledged;
        _acknowledged = new TaskCompletionSource();
        acknowledged.SetResult();
        if (number > (Known?.Number ?? 0))
        {
            _outdated.TrySetResult();
        }
    }

    /// <summary>Returns a version that no settled one has replaced at the time of this call.</summary>
    public async ValueTask<CopyLedger> CurrentAsync() =>
        Leased is { } leased && leased.HoldsAt(node.Actor.Now) ? leased.Ledger : await ReadAsync();

    /// <summary>
    /// Returns a ledger, and the layout that it has adopted, if there is one. The copies of that layout are enough for
    /// every status.
    /// </summary>
    public async ValueTask<(CopyLedger Ledger, Layout? Layout)> WithLayoutAsync()
    {
        while (true)
        {
            var ledger = Known ?? await ReadAsync();
            await _copiesSettled;
            var layout = await node.Placement.KnownAsync();
            if (ledger.Layout == (layout?.Number ?? 0))
            {
                return (ledger, layout);
            }
            if (layout?.Number > ledger.Layout)
            {
                await UpdateAsync(Adopt);
            }
            else if (((await node.Placement.ReadAsync())?.Number ?? 0) < ledger.Layout)
            {
                throw new BlobException(BlobFailure.Unavailable, "The ledger of copies names an unknown layout.");
            }
        }
    }

    /// <summary>Call it before a pass reads the lists. The result is for <see cref="CopyLedger.EndCheck"/>.</summary>
    public async Task<CopyLedger> BeginCheckAsync()
    {
        await FollowAsync();
        var begun = await UpdateAsync(ledger => ledger.BeginCheck(Self));

        // Other changes do not concern the check, and each wait takes a whole lease while a member is down.
        if (_settledCheck is not { } settled || settled < begun.ChecksFrom
            || begun.Skips.Any(skip => skip.Owner == Self))
        {
            await SettleAsync(begun);
            _settledCheck = begun.Number;
        }
        return begun;
    }

    /// <summary>Changes the ledger and returns the result. The function can be called several times.</summary>
    public async Task<CopyLedger> UpdateAsync(Func<CopyLedger, CopyLedger> change)
    {
        var begunAt = node.Actor.Now;
        var after = CopyLedger.Empty;

        // A change of members may wait for a pass, and be the only way to get more memory.
        await node.Registers.UpdateAsync(
            RegisterKeys.Ledger,
            payload =>
            {
                var before = Take(Decode(payload), begunAt);
                after = change(before);
                return after.Number == before.Number ? payload ?? default : LedgerCodec.Write(after);
            },
            ignoresMemoryLimit: true);
        return Take(after, begunAt);
    }

    /// <summary>Ends when no member relies on a version before this one.</summary>
    public async Task SettleAsync(CopyLedger ledger)
    {
        Check.That(ledger.Number <= Known!.Number);
        var leasesEnded = node.Actor.DelayAsync(_learnedAt + LeaseOfOthers - node.Actor.Now);
        while (!leasesEnded.IsCompleted && !ledger.Readers.All(HasRead))
        {
            await Task.WhenAny(leasesEnded, _acknowledged.Task);
        }

        bool HasRead(NodeId reader) => reader == Self || node.Placement.Reports.Of(reader)?.Ledger >= ledger.Number;
    }

    private async Task<CopyLedger> ReadAsync()
    {
        var begunAt = node.Actor.Now;
        Take(Decode((await node.Registers.ReadAsync(RegisterKeys.Ledger)).Payload), begunAt);
        return Known!;
    }

    /// <summary>It only reads, unless this process is new, or knows of a change of the layout or the members.</summary>
    private async Task FollowAsync()
    {
        await UpdateAsync(ledger =>
        {
            var roll = Roll;
            var gone = ledger.Readers.Where(
                reader => roll.Find(reader) is null && node.Placement.Reports.Of(reader) is null);
            ledger = ledger.Forget([.. gone], roll.Number);
            ledger = Leased is null ? ledger.Register(Self, roll.Number) : ledger;
            return Adopt(node.Placement.View is { HasAllReports: true } ? ledger.EndUnknownSkips() : ledger);
        });
        if (!_hasRegistered)
        {
            _hasRegistered = true;
            node.Placement.Exchange(node.Environment.Placement!);
        }
    }

    private CopyLedger Adopt(CopyLedger ledger) => node.Placement.Layout?.AdoptedBy(ledger) ?? ledger;

    private CopyLedger Decode(ReadOnlyMemory<byte>? payload)
    {
        var stored = LedgerCodec.Read(payload);
        return stored.Origin == Roll.Origin ? stored : new CopyLedger { Origin = Roll.Origin, Number = stored.Number };
    }

    /// <summary>The status and the report follow at once, because a writer can wait for them.</summary>
    private CopyLedger Take(CopyLedger ledger, Instant readAt)
    {
        _leaseEnd = readAt + Lease > _leaseEnd ? readAt + Lease : _leaseEnd;
        if (Known is null || ledger.Number > Known.Number)
        {
            var mayHaveFewerCopies = ledger.MayHaveFewerCopiesThan(Known);
            Known = ledger;
            _learnedAt = node.Actor.Now;
            _copiesSettled = mayHaveFewerCopies ? SettleAsync(ledger) : _copiesSettled;
            node.Placement.Exchange(node.Environment.Placement!);
        }
        return ledger;
    }
}
