using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Membership;
using Synod.Registers.Repair;
using Synod.Registers.Storage;
using Synod.Storage.Journals;

namespace Synod.Registers.Core;

/// <summary>
/// The turn of a recovered node: it takes the events of the journal, the packets and the requests, and then lets each
/// part act on them.
/// </summary>
internal sealed class RegisterCore(
    RegisterEnvironment environment, RegisterStorage storage, RegisterAcceptor acceptor, RegisterMembership membership,
    RequestIntake requests, CatchUpRequests catchUps, Action<string> setFault)
{
    private const int PeerEventsPerTurn = 512;

    private long _bytesMaxOfCluster = long.MaxValue;
    private long _countedBytes;
    private bool _hasTurned;

    /// <summary>The error of the full disk, or null.</summary>
    public string? NoSpace { get; private set; }

    /// <inheritdoc cref="RegisterNode.BytesMaxOfCluster"/>
    public long BytesMaxOfCluster => Volatile.Read(ref _bytesMaxOfCluster);

    /// <inheritdoc cref="RegisterNode.CountedBytes"/>
    public long CountedBytes => Volatile.Read(ref _countedBytes);

    /// <param name="now">The time of the turn.</param>
    /// <param name="bytesMax">See <see cref="RegisterNode.BytesMax"/>.</param>
    /// <returns>When the next turn is due if no input comes.</returns>
    public Instant Turn(Instant now, long bytesMax)
    {
        now = UpdateTime(now);
        if (!_hasTurned)
        {
            _hasTurned = true;
            storage.Expiries.Resume(now, storage.RunningTime);
        }
        TakeJournalEvents(now);
        membership.Context?.Slice.Begin();
        membership.Turn();
        membership.Context?.Memory.SetOwnLimit(bytesMax);
        var more = TakePeerEvents();
        more |= requests.Take(isDiskFull: NoSpace is not null);
        now = UpdateTime(acceptor.Now);
        more |= acceptor.RestoreExpiries();
        membership.Actor?.CatchUp.IsPaused = NoSpace is not null;
        catchUps.Begin(membership.Actor?.CatchUp);
        var next = Instant.Min(acceptor.ForgetPromises(), storage.Expiries.CountStop(now));
        membership.Context?.Slice.Begin();
        membership.Transactions.Turn();
        membership.Context?.Slice.Begin();
        next = Instant.Min(next, membership.Actor?.Turn(storage.Records.PersistedUpTo) ?? Instant.Never);
        catchUps.End(membership.Actor?.CatchUp);
        next = Instant.Min(next, membership.Transactions.Next);
        if (storage.Expiries.TryTakeRecordDue(now, out var recordDue))
        {
            storage.Records.AddRunningTime(storage.Expiries.RunningTime(now));
        }
        next = Instant.Min(next, Instant.Min(recordDue, storage.Turn(now)));
        next = Instant.Min(next, requests.FailBlocked(now));
        Volatile.Write(ref _bytesMaxOfCluster, membership.Context?.Memory.BytesMax ?? bytesMax);
        Volatile.Write(ref _countedBytes, acceptor.Bytes);
        return more ? now : next;
    }

    /// <summary>Call it after taking an input. Otherwise a time to live could count from before its request.</summary>
    private Instant UpdateTime(Instant known)
    {
        var now = acceptor.Now = environment.Clock?.Invoke() ?? known;
        membership.Context?.Now = now;
        if (environment.HasClockStopped())
        {
            storage.Expiries.ForgetBounds(now);
        }
        return now;
    }

    private void TakeJournalEvents(Instant now)
    {
        while (storage.TryTakeEvent(now, out var e))
        {
            switch (e.Kind)
            {
                case JournalEventKind.Persisted:
                    membership.Context?.Outbox.Release(e.UpTo);
                    break;
                case JournalEventKind.Fault:
                    setFault(e.Text!);
                    break;
                case JournalEventKind.NoSpace or JournalEventKind.SpaceAgain:
                    NoSpace = e.Text;
                    acceptor.IsDiskFull = NoSpace is not null;
                    membership.Transactions.Reserve.SetDiskFull(NoSpace is not null);
                    break;
                case JournalEventKind.Damaged:
                    break; // The storage repairs it.
                default:
                    Check.Fail($"journal event {e.Kind}");
                    break;
            }
        }
    }

    private bool TakePeerEvents()
    {
        for (var i = 0; i < PeerEventsPerTurn; i++)
        {
            // While too many records wait for the disk, packets stay in the links. Flow control then slows the peers
            // down.
            if (!storage.Records.HasRoom || !environment.Peers.TryTakeEvent(out var e))
            {
                return false;
            }
            if (e.Kind == PeerEventKind.Frame)
            {
                UpdateTime(acceptor.Now);
                membership.TakePacket(e);
            }
            else if (e.Lane == PeerLane.Data)
            {
                membership.SetLink(e);
            }
        }
        return true;
    }
}
