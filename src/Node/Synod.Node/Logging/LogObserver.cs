using Microsoft.Extensions.Logging;
using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Leaders;
using Synod.Engine.Membership;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue;
using Synod.KeyValue.Alarms;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Reads;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Node.Logging;

/// <summary>Writes the events of a node to the log, with the names of members, and counts them for metrics.</summary>
internal sealed class LogObserver(ILogger log, IReadOnlyList<InitialMember> members, Action<string> fault)
    : INodeObserver, IKeyValueObserver
{
    private const string NoSpaceRemedy =
        "Delete keys, or restart the members with a larger --quota-backend-bytes or more memory; "
        + "clear an alarm that a client raised with synod alarm clear";

    private const string CorruptRemedy =
        "Compare the members with synod hash, then clear the alarm with synod alarm clear";

    private long _leaderChanges;
    private Ballot _countedLeader;
    private long _campaigns;
    private long _strangeMessages;
    private readonly HashSet<(NodeId Node, ReplicaEventKind Kind)> _logged = [];
    private IReadOnlyList<Alarm> _alarmsRaised = [];
    private string _alarmsLogged = "";
    private MemberList? _list;

    /// <summary>Raised by the core actor after the node has learned of a newer member list.</summary>
    public event Action? MemberListChanged;

    /// <summary>How often this node began to lead or to follow another leader.</summary>
    public long LeaderChanges => Volatile.Read(ref _leaderChanges);

    /// <summary>How often this node tried to lead.</summary>
    public long Campaigns => Volatile.Read(ref _campaigns);

    /// <summary>Dropped messages that no correct member sends.</summary>
    public long StrangeMessages => Volatile.Read(ref _strangeMessages);

    /// <inheritdoc/>
    public void Replica(in ReplicaEvent e)
    {
        switch (e.Kind)
        {
            case ReplicaEventKind.CampaignStarted:
                Interlocked.Increment(ref _campaigns);
                log.CampaignStarted(e.Ballot);
                break;
            case ReplicaEventKind.LeadershipTaken:
                CountLeader(e.Ballot);
                log.LeadershipTaken(e.Ballot);
                break;
            case ReplicaEventKind.LeadershipLostToHigherBallot:
                log.LeadershipLost(e.Ballot);
                break;
            case ReplicaEventKind.LeadershipLostWithoutQuorum:
                log.QuorumLost(e.Ballot);
                break;
            case ReplicaEventKind.LeadershipTransferred:
                log.LeadershipTransferred(e.Ballot);
                break;
            case ReplicaEventKind.FollowingLeader:
                CountLeader(e.Ballot);
                var leader = NameOf(e.Node);
                log.FollowingLeader(leader, e.Ballot);
                break;
            case ReplicaEventKind.LeadershipEndedWithConfiguration:
                break; // The line about the new members says it.
            case ReplicaEventKind.LeaderLost:
                log.LeaderLost();
                break;
            case ReplicaEventKind.ChosenReportForgotten when e.Node == NodeId.None:
                log.ChosenReportForgotten();
                break;
            case ReplicaEventKind.ChosenReportForgotten:
                var claimant = NameOf(e.Node);
                log.ChosenReportNotServed(claimant);
                break;
            case ReplicaEventKind.DecreeContradicted:
                Interlocked.Increment(ref _strangeMessages);
                if (IsNew(e))
                {
                    var opponent = NameOf(e.Node);
                    log.DecreeContradicted(opponent, e.Ballot);
                }
                break;
            default:
                Interlocked.Increment(ref _strangeMessages);
                if (IsNew(e))
                {
                    log.StrangeMessage(e.Node, e.Ballot);
                }
                break;
        }
    }

    /// <summary>A member behind a bad line loses and finds the same leader again and again.</summary>
    private void CountLeader(Ballot leader)
    {
        if (leader != _countedLeader)
        {
            _countedLeader = leader;
            Interlocked.Increment(ref _leaderChanges);
        }
    }

    /// <summary>
    /// A faulty peer can send thousands of such messages a second, so the log gets one line until the peer reconnects.
    /// </summary>
    private bool IsNew(in ReplicaEvent e) => _logged.Add((e.Node, e.Kind));

    /// <inheritdoc/>
    public void ReplacingLeader(NodeId leader, NodeId successor, Reason reason)
    {
        var why = reason switch
        {
            Reason.Stall => "has a stall; its log names the disk or the thread",
            Reason.Reach => "reaches fewer voters in time while writes wait; check its load, its lines and their MTU",
            Reason.Drain => "is drained",
            _ => "has a lower priority",
        };
        var level = reason is Reason.Stall or Reason.Reach ? LogLevel.Warning : LogLevel.Information;
        var leaderName = NameOf(leader);
        var successorName = NameOf(successor);
        log.ReplacingLeader(level, successorName, leaderName, why);
    }

    /// <inheritdoc/>
    public void CompactedForQuota(long revision) => log.CompactedForQuota(revision);

    /// <inheritdoc/>
    public void ValueFileFailed(string what) => log.ValueFileFailed(what);

    /// <inheritdoc/>
    public void RightEnds(string what) => log.RightEnds(LogText.Sentence(what));

    /// <inheritdoc/>
    public void LongWriteApplied(CommandKind kind, Caller caller, KeyInterval keys) =>
        log.LongWriteApplied(kind, LogText.Of(caller.Name), LogText.Of(keys.Key), LogText.Of(keys.RangeEnd));

    /// <inheritdoc/>
    public void RequestFailed(Exception exception)
    {
        if (exception is StateStorageException)
        {
            log.RequestFailedOnDisk(exception.Message);
        }
        else
        {
            log.RequestFailed(exception);
        }
    }

    /// <inheritdoc/>
    public void Link(NodeId peer, bool up, string? reason)
    {
        var name = NameOf(peer);
        if (up)
        {
            _logged.RemoveWhere(logged => logged.Node == peer);
            log.LinkUp(name);
        }
        else
        {
            log.LinkDown(name, reason ?? "closed");
        }
    }

    /// <inheritdoc/>
    public void ClusterBootstrap(string what) => log.ClusterBootstrap(what);

    /// <inheritdoc/>
    public void MembersChanged(MemberList list)
    {
        _list = list;
        log.MembersChanged(list.Number, list);
        MemberListChanged?.Invoke();
    }

    /// <inheritdoc/>
    public void IdentityRefused(NodeId peer, string why)
    {
        var name = NameOf(peer);
        log.IdentityRefused(name, why);
    }

    /// <inheritdoc/>
    public void Space(string? alarm)
    {
        if (alarm is null)
        {
            log.SpaceAgain();
        }
        else
        {
            log.NoSpace(alarm);
        }
    }

    /// <summary>Whether a fault is logged as the end of the node. It is not if the host opens the node again.</summary>
    internal Func<bool> IsFaultFinal { get; init; } = static () => true;

    /// <summary>The active alarms of the cluster.</summary>
    public IReadOnlyList<Alarm> AlarmsRaised => Volatile.Read(ref _alarmsRaised);

    /// <inheritdoc/>
    public void Alarms(IReadOnlyList<Alarm> alarms)
    {
        Volatile.Write(ref _alarmsRaised, alarms);
        var kinds = string.Join(", ", alarms.Select(alarm => alarm.Kind.ToString().ToUpperInvariant()).Distinct());
        if (kinds == _alarmsLogged)
        {
            return; // Every member raises its own NOSPACE alarm; one line is enough.
        }
        _alarmsLogged = kinds;
        if (alarms.Count == 0)
        {
            log.AlarmsCleared();
        }
        else
        {
            log.AlarmsRaised(
                kinds, alarms.Any(alarm => alarm.Kind == AlarmKind.Corrupt) ? CorruptRemedy : NoSpaceRemedy);
        }
    }

    /// <inheritdoc/>
    public void Damage(string what) => log.Damage(what);

    /// <inheritdoc/>
    public void ChosenFile(string? trouble)
    {
        if (trouble is null)
        {
            log.ChosenFileWritten();
        }
        else
        {
            log.ChosenFileNotWritten(trouble);
        }
    }

    /// <inheritdoc/>
    public void Snapshot(in SnapshotNotice notice)
    {
        var slot = notice.Slot.Number;
        switch (notice.Kind)
        {
            case SnapshotNoticeKind.Taken:
                log.SnapshotTaken(slot, notice.Bytes, notice.Took.TotalSeconds);
                break;
            case SnapshotNoticeKind.Failed:
                log.SnapshotFailed(slot, notice.Text ?? "");
                break;
            case SnapshotNoticeKind.Recovered:
                log.SnapshotRecovered(slot, notice.Bytes);
                break;
            case SnapshotNoticeKind.Refused:
                log.SnapshotRefused(slot, notice.Text ?? "");
                break;
            case SnapshotNoticeKind.Rotten:
                log.SnapshotRotten(slot, notice.Text ?? "");
                break;
            case SnapshotNoticeKind.JournalTrimmed:
                log.JournalTrimmed(slot);
                break;
            default:
                FromPeer(notice, NameOf(notice.Peer));
                break;
        }
    }

    /// <inheritdoc/>
    public void Fault(string why)
    {
        if (why is MemberList.RemovedText or MemberList.RetiredText)
        {
            log.NodeRemoved(why);
        }
        else if (IsFaultFinal())
        {
            log.NodeFaulted(why);
        }
        fault(why);
    }

    private void FromPeer(in SnapshotNotice notice, string peer)
    {
        var slot = notice.Slot.Number;
        switch (notice.Kind)
        {
            case SnapshotNoticeKind.Fetching:
                log.SnapshotFetching(slot, notice.Bytes, peer);
                break;
            case SnapshotNoticeKind.FetchEnded:
                log.SnapshotFetchEnded(slot, notice.Bytes, peer, notice.Text ?? "");
                break;
            default:
                Check.That(notice.Kind == SnapshotNoticeKind.Installed);
                log.SnapshotInstalled(slot, notice.Bytes, notice.Took.TotalSeconds, peer);
                break;
        }
    }

    private string NameOf(NodeId node) => _list?.Find(node)?.ToString()
        ?? members.FirstOrDefault(member => member.Id == node)?.Name ?? node.ToString();
}
