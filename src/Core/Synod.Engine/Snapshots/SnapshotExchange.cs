using Synod.Contracts.Messages;
using Synod.Engine.Apply;
using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Engine.Snapshots;

/// <summary>
/// The core actor's part in snapshots: sends them to peers, receives them, and trims the journal after them.
/// </summary>
internal sealed class SnapshotExchange
{
    private readonly NodeOptions _options;
    private readonly LogHost _host;
    private readonly SessionBoard _sessions;
    private readonly SnapshotBoard _board;
    private readonly SnapshotMailboxes _files;
    private readonly INodeObserver _observer;
    private readonly SnapshotSource _source;
    private readonly SnapshotTarget _target;
    private readonly CopyDemand? _copy;
    private readonly JournalRepair _repair;
    private Slot _installed;

    public SnapshotExchange(
        NodeContext node, LogHost host, SnapshotBoard board, SnapshotMailboxes files, SnapshotFile newest)
    {
        _options = node.Options;
        _host = host;
        _sessions = node.Sessions;
        _board = board;
        _copy = node.State.Stored is null ? null : board.Copy;
        _repair = new JournalRepair(host, board, node.Wakes.Apply);
        _files = files;
        _observer = node.Observer;
        var damage = node.State.Filed?.Files?.NamedDamage;
        _source = new SnapshotSource(node.Options, node.Peers, files.Reads, newest, damage);
        _target = new SnapshotTarget(node.Options, node.Peers, node.Observer, files.Pieces, board.Building, IsNeeded);
    }

    /// <summary>A snapshot is being received, so the replica need not ask for decrees that are in it.</summary>
    public bool IsReceiving => _target.IsActive;

    /// <summary>
    /// A snapshot is of use if it is of a later slot. A command that waits for a damaged value counts as missing,
    /// because the peers may have compacted that value.
    /// </summary>
    private Slot UsableUpTo => _sessions.StalledAt is > 0 and var stalled ? new Slot(stalled - 1) : _host.ChosenUpTo;

    /// <summary>Takes a packet about snapshots.</summary>
    /// <returns>False if it is malformed.</returns>
    public bool Take(Instant now, NodeId from, ReadOnlyMemory<byte> frame)
    {
        if (!SnapshotPacket.TryRead(frame, _options.ClusterId, out var packet))
        {
            return false;
        }
        switch (packet.Kind)
        {
            case SnapshotMessageKind.Offer:
                // Until the last snapshot is installed, the apply actor needs the state that it has built.
                if (packet.Slot > UsableUpTo && _sessions.AppliedUpTo >= _installed.Number)
                {
                    _target.Offered(now, from, packet);
                }
                break;
            case SnapshotMessageKind.Fetch:
                _board.Copy.Use(now);
                _board.Receivers.Add(from);
                _source.Fetch(from, packet);
                break;
            case SnapshotMessageKind.Piece:
                _target.Take(now, from, packet);
                break;
            default:
                _target.Gone(now, from, packet.Slot);
                break;
        }
        return true;
    }

    /// <summary>The bulk lane to a peer was closed.</summary>
    public void LinkDown(Instant now, NodeId peer) => _target.LinkDown(now, peer);

    /// <summary>One turn. Called before the replica ends its turn.</summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, ApplyBatch batch, bool isHeard)
    {
        while (_files.Events.TryTake(out var e))
        {
            _copy?.Take(now, e);
            Take(now, e);
            _repair.Take(now, e);
        }
        _repair.Turn(now);
        _board.Copy.Turn(now);
        _board.Receivers.Turn(_host, _board.Copy.IsInUse);
        while (_board.Built.TryTake(out var report))
        {
            _target.Built(now, report);
        }
        _target.Turn(now, UsableUpTo, isHeard);
        // For a chosen slot only the state is replaced. A leader's is not, because its service has open proposals.
        if (_target.Ready is var slot && slot != Slot.Zero
            && (slot <= _host.ChosenUpTo ? !_host.IsLeading : _host.InstallSnapshot(now, slot, _target.Configuration)))
        {
            _installed = slot;
            batch.Install = slot;
            _target.Installed(now);
        }
        return _target.Next(now);
    }

    /// <summary>
    /// After the turn: offers snapshots to peers that need decrees which are no longer in the journal.
    /// </summary>
    public void Offer(Instant now)
    {
        _copy?.Select(now, _source.Newest, _host.SnapshotsWanted);
        foreach (var peer in _host.SnapshotsWanted)
        {
            OfferTo(peer, Slot.Max(_host.TrimmedUpTo, _installed));
        }
        _host.SnapshotsWanted.Clear();
    }

    /// <summary>Offers a snapshot that includes an applied slot, or has one taken for the next request.</summary>
    public void OfferCovering(NodeId peer, Slot slot)
    {
        if (_source.Newest.Slot >= slot)
        {
            OfferTo(peer, slot);
        }
        else
        {
            _board.IsOwnWanted = true;
        }
    }

    /// <inheritdoc cref="QuorumNeed"/>
    private bool IsNeeded(Slot slot, NodeId gone)
    {
        var configuration = _host.Configuration;
        var able = MemberSet.Empty;
        foreach (var (place, voter) in configuration.Voters.Index())
        {
            if (voter != gone && voter != _options.Self && _host.LastHeartbeatOf(voter)?.ChosenUpTo >= slot)
            {
                able = able.With(place);
            }
        }
        // Without an able peer, this node has no other source to turn to.
        return configuration.IsVoter(_options.Self) && able.Count > 0
            && !(configuration.Quorums.IsPhase1Quorum(able) && configuration.Quorums.IsPhase2Quorum(able));
    }

    private void OfferTo(NodeId peer, Slot slot) => _board.IsOfferWithheld = !_source.TryOffer(peer, slot);

    private void Take(Instant now, in SnapshotEvent e)
    {
        switch (e.Kind)
        {
            case SnapshotEventKind.Durable:
                Durable(e);
                break;
            case SnapshotEventKind.Failed when e.Origin == SnapshotOrigin.Own:
                _observer.Snapshot(
                    new SnapshotNotice(SnapshotNoticeKind.Failed, e.File.Slot, e.File.Bytes, Text: e.Text));
                _board.OwnEnded = e.File.Slot;
                break;
            case SnapshotEventKind.Failed:
                _target.FileFailed(now, e.File.Slot, e.Text!);
                break;
            case SnapshotEventKind.Damaged:
                _source.KeepOnly(e.Newest);
                _observer.Snapshot(
                    new SnapshotNotice(SnapshotNoticeKind.Rotten, e.File.Slot, e.File.Bytes, Text: e.Text));
                _board.NewestSound = e.Newest.Slot;
                _board.IsOwnWanted = true;
                break;
            default:
                _source.Answer(e);
                break;
        }
    }

    private void Durable(in SnapshotEvent e)
    {
        _source.Add(e.File);
        if (e.Origin == SnapshotOrigin.Own)
        {
            _observer.Snapshot(new SnapshotNotice(SnapshotNoticeKind.Taken, e.File.Slot, e.File.Bytes, e.Took));
            _board.OwnDurable = e.File.Slot;
            _board.OwnEnded = e.File.Slot;
        }
        else
        {
            _target.FileIsDurable(e.File.Slot);
        }
        var upTo = TrimmedUpTo(_options.Snapshots, e.CoveredUpTo, _source.Newest.Slot);
        if (upTo > _host.TrimmedUpTo)
        {
            _host.Trim(upTo);
            _observer.Snapshot(new SnapshotNotice(SnapshotNoticeKind.JournalTrimmed, upTo));
        }
    }

    /// <summary>
    /// The slot up to which the journal may be trimmed: two snapshots cover it, and the last decrees are kept for
    /// members that are a little behind.
    /// </summary>
    public static Slot TrimmedUpTo(SnapshotOptions options, Slot coveredUpTo, Slot newest) =>
        Slot.Min(coveredUpTo, new Slot(newest.Number - Math.Min(newest.Number, options.TailDecrees)));
}
