using Microsoft.Extensions.Logging;
using Synod.Engine.Membership;
using Synod.Node.Settings;
using Synod.Paxos;

namespace Synod.Node.Logging;

/// <summary>Log messages of a node: what happened, and what an operator can do about it.</summary>
internal static partial class NodeLog
{
    [LoggerMessage(LogLevel.Warning, "The first list of members is not noted in the data directory: {Problem}")]
    public static partial void FounderNoteFailed(this ILogger log, string problem);

    [LoggerMessage(
        LogLevel.Warning, "The settings name none of the stored peer addresses, which stay in use: {Members}. {Remedy}")]
    public static partial void StoredAddressesDiffer(this ILogger log, string members, string remedy);

    [LoggerMessage(
        LogLevel.Information,
        "starting name={Name} number={Node} cluster={Cluster} data={Directory} version={Version}")]
    public static partial void Starting(
        this ILogger log, string name, NodeId node, string cluster, string directory, string version);

    [LoggerMessage(
        LogLevel.Information,
        "limits connections={Connections} open_calls={Calls} watchers={Watchers} open_files={Files}")]
    public static partial void Limits(this ILogger log, int connections, int calls, int watchers, int files);

    [LoggerMessage(
        LogLevel.Information,
        "limits in bytes memory={Memory} quota={Quota} answers={Answers} watches={Watches} writes={Writes} "
        + "quota_with_disk={TotalQuota}")]
    public static partial void MemoryLimits(
        this ILogger log, long memory, long quota, long answers, long watches, long writes, long totalQuota);

    [LoggerMessage(
        LogLevel.Warning,
        "for keys and short values the quota is lower than asked for, because memory is limited "
        + "asked={Asked} quota={Quota}")]
    public static partial void QuotaLowered(this ILogger log, long asked, long quota);

    [LoggerMessage(LogLevel.Information, "the store is near its quota; history is compacted early revision={Revision}")]
    public static partial void CompactedForQuota(this ILogger log, long revision);

    [LoggerMessage(LogLevel.Warning, "a file of values has a problem; check the disk and its free space: {What}")]
    public static partial void ValueFileFailed(this ILogger log, string what);

    [LoggerMessage(LogLevel.Warning, "the upgrade ends a right: {What}")]
    public static partial void RightEnds(this ILogger log, string what);

    [LoggerMessage(
        LogLevel.Warning,
        "a long write has delayed other clients; split it, or see --refuse-long-writes kind={Kind} user={User} "
        + "key={Key} end={End}")]
    public static partial void LongWriteApplied(
        this ILogger log, KeyValue.Commands.CommandKind kind, string user, string key, string end);

    [LoggerMessage(LogLevel.Error, "a request failed because stored data cannot be read: {Why}")]
    public static partial void RequestFailedOnDisk(this ILogger log, string why);

    [LoggerMessage(
        LogLevel.Error,
        "a request failed because of a bug in Synod; the node continues. Please report it")]
    public static partial void RequestFailed(this ILogger log, Exception exception);

    [LoggerMessage(
        LogLevel.Information,
        "journal recovered records={Records} chosen={Chosen} promised={Promised} rewritten={Rewritten}")]
    public static partial void Recovered(
        this ILogger log, ulong records, ulong chosen, Ballot promised, ulong rewritten);

    [LoggerMessage(
        LogLevel.Error, "the group {Name} stopped because of a fault; the other groups continue. Restart the process to start it again: {Why}")]
    public static partial void GroupStopped(this ILogger log, string name, string why);

    [LoggerMessage(LogLevel.Error, "the group {Name} is closed, and will be opened again after a pause: {Why}")]
    public static partial void GroupPaused(this ILogger log, string name, string why);

    [LoggerMessage(LogLevel.Warning, "the state of group {Name} could not be saved when it was closed: {Why}")]
    public static partial void StateNotClosed(this ILogger log, string name, string why);

    [LoggerMessage(LogLevel.Information, "the group {Name} runs again")]
    public static partial void GroupRunsAgain(this ILogger log, string name);

    [LoggerMessage(
        LogLevel.Warning,
        "{Peer} is connected but does not run {What}, so it keeps no copy of that data. Start all members with the "
        + "same APIs, or look for a fault in its log")]
    public static partial void PeerLacksData(this ILogger log, string peer, string what);

    [LoggerMessage(
        LogLevel.Warning,
        "the data directory has the store {Name}, but this node is not configured to run it. A change of members does "
        + "not complete until it is. To give up this data, see docs/operate/members.md")]
    public static partial void StoreIsOff(this ILogger log, string name);

    [LoggerMessage(LogLevel.Information, "another member has the store {Name}, so this member keeps a copy too")]
    public static partial void StoreAdded(this ILogger log, string name);

    [LoggerMessage(LogLevel.Information, "all members have removed a store, so its data is deleted store={Name}")]
    public static partial void StoreRemoved(this ILogger log, string name);

    [LoggerMessage(
        LogLevel.Warning,
        "this member does not run the store {Name} of its cluster, so it is not ready, and gets no new vote: {Why}")]
    public static partial void StoreIsAbsent(this ILogger log, string name, string why);

    [LoggerMessage(LogLevel.Information, "removed a torn write from the end of the journal; it was never acknowledged")]
    public static partial void TailCut(this ILogger log);

    [LoggerMessage(LogLevel.Information, "started clients={Clients} peers={Peers}")]
    public static partial void Started(this ILogger log, string clients, NodeUrl peers);

    [LoggerMessage(LogLevel.Information, "bootstrap: {What}")]
    public static partial void ClusterBootstrap(this ILogger log, string what);

    [LoggerMessage(LogLevel.Information, "trying to lead ballot={Ballot}")]
    public static partial void CampaignStarted(this ILogger log, Ballot ballot);

    [LoggerMessage(LogLevel.Information, "leading ballot={Ballot}")]
    public static partial void LeadershipTaken(this ILogger log, Ballot ballot);

    [LoggerMessage(LogLevel.Information, "following leader={Leader} ballot={Ballot}")]
    public static partial void FollowingLeader(this ILogger log, string leader, Ballot ballot);

    [LoggerMessage(LogLevel.Information, "no longer leading: a member promised a higher ballot={Ballot}")]
    public static partial void LeadershipLost(this ILogger log, Ballot ballot);

    [LoggerMessage(
        LogLevel.Warning,
        "no longer leading: the node cannot reach a quorum of members; check the links to the others "
        + "ballot={Ballot}")]
    public static partial void QuorumLost(this ILogger log, Ballot ballot);

    [LoggerMessage(
        LogLevel.Warning,
        "transferred leadership: nothing was chosen for three election timeouts; check the disks and links of "
        + "the members ballot={Ballot}")]
    public static partial void LeadershipTransferred(this ILogger log, Ballot ballot);

    [LoggerMessage(LogLevel.Information, "no leader is known; requests wait for one")]
    public static partial void LeaderLost(this ILogger log);

    [LoggerMessage(
        LogLevel.Warning,
        "dropped an invalid message: its sender is no member, has another incarnation, or sent impossible "
        + "numbers from={Node} ballot={Ballot}")]
    public static partial void StrangeMessage(this ILogger log, NodeId node, Ballot ballot);

    [LoggerMessage(
        LogLevel.Warning,
        "a peer has a different decree for the same slot: one of the two members has damaged data; check memory "
        + "and disk of both peer={Peer} ballot={Ballot}")]
    public static partial void DecreeContradicted(this ILogger log, string peer, Ballot ballot);

    [LoggerMessage(
        LogLevel.Information,
        "no peer has delivered the slots that this node lacks; if that repeats, check the lines to it")]
    public static partial void ChosenReportForgotten(this ILogger log);

    [LoggerMessage(
        LogLevel.Warning,
        "a peer reports chosen slots but does not send them; the report is ignored until it does. Check its log, "
        + "its disk and the line to it peer={Peer}")]
    public static partial void ChosenReportNotServed(this ILogger log, string peer);

    [LoggerMessage(LogLevel.Information, "connected peer={Peer}")]
    public static partial void LinkUp(this ILogger log, string peer);

    [LoggerMessage(LogLevel.Information, "disconnected peer={Peer} reason=\"{Reason}\"")]
    public static partial void LinkDown(this ILogger log, string peer, string reason);

    [LoggerMessage(LogLevel.Warning, "refused peer={Peer}: {Why}")]
    public static partial void IdentityRefused(this ILogger log, string peer, string why);

    [LoggerMessage(LogLevel.Error, "writes are refused: {Alarm}")]
    public static partial void NoSpace(this ILogger log, string alarm);

    [LoggerMessage(LogLevel.Warning, "the cluster refuses writes because of an alarm: {Kinds}. {Remedy}")]
    public static partial void AlarmsRaised(this ILogger log, string kinds, string remedy);

    [LoggerMessage(LogLevel.Information, "all alarms are cleared; writes are accepted again")]
    public static partial void AlarmsCleared(this ILogger log);

    [LoggerMessage(LogLevel.Information, "there is disk space again; writes are accepted")]
    public static partial void SpaceAgain(this ILogger log);

    [LoggerMessage(
        LogLevel.Error,
        "old journal records cannot be read; the node gets them from peers. Check the disk: {What}")]
    public static partial void Damage(this ILogger log, string what);

    [LoggerMessage(
        LogLevel.Warning,
        "the chosen file in the data directory cannot be written; check the disk: {Trouble}")]
    public static partial void ChosenFileNotWritten(this ILogger log, string trouble);

    [LoggerMessage(LogLevel.Information, "the chosen file can be written again")]
    public static partial void ChosenFileWritten(this ILogger log);

    [LoggerMessage(LogLevel.Information, "snapshot taken slot={Slot} bytes={Bytes} seconds={Seconds:F3}")]
    public static partial void SnapshotTaken(this ILogger log, ulong slot, long bytes, double seconds);

    [LoggerMessage(
        LogLevel.Warning,
        "a snapshot failed; the journal keeps its old records until the next one succeeds slot={Slot}: {Why}")]
    public static partial void SnapshotFailed(this ILogger log, ulong slot, string why);

    [LoggerMessage(LogLevel.Information, "state restored from a snapshot slot={Slot} bytes={Bytes}")]
    public static partial void SnapshotRecovered(this ILogger log, ulong slot, long bytes);

    [LoggerMessage(
        LogLevel.Error,
        "a snapshot is damaged; the previous one is used. Check the disk slot={Slot}: {Why}")]
    public static partial void SnapshotRefused(this ILogger log, ulong slot, string why);

    [LoggerMessage(
        LogLevel.Error,
        "a stored snapshot is damaged; the next write triggers a new one. Check the disk slot={Slot}: {Why}")]
    public static partial void SnapshotRotten(this ILogger log, ulong slot, string why);

    [LoggerMessage(
        LogLevel.Information,
        "fetching a snapshot: the peer's journal no longer has the missing records slot={Slot} bytes={Bytes} "
        + "peer={Peer}")]
    public static partial void SnapshotFetching(this ILogger log, ulong slot, long bytes, string peer);

    [LoggerMessage(
        LogLevel.Information,
        "fetching a snapshot ended early; it starts again if it is still needed slot={Slot} bytes={Bytes} "
        + "peer={Peer}: {Why}")]
    public static partial void SnapshotFetchEnded(this ILogger log, ulong slot, long bytes, string peer, string why);

    [LoggerMessage(
        LogLevel.Information,
        "snapshot installed slot={Slot} bytes={Bytes} seconds={Seconds:F3} peer={Peer}")]
    public static partial void SnapshotInstalled(this ILogger log, ulong slot, long bytes, double seconds, string peer);

    [LoggerMessage(LogLevel.Information, "journal trimmed up to slot={Slot}")]
    public static partial void JournalTrimmed(this ILogger log, ulong slot);

    [LoggerMessage(LogLevel.Critical, "stopped serving for good: {Why}")]
    public static partial void NodeFaulted(this ILogger log, string why);

    [LoggerMessage(LogLevel.Information, "stopped serving: {Why}")]
    public static partial void NodeRemoved(this ILogger log, string why);

    [LoggerMessage(LogLevel.Critical, "the {Pump} thread failed; this is a bug in Synod, please report it")]
    public static partial void PumpFaulted(this ILogger log, Exception exception, string pump);

    [LoggerMessage(LogLevel.Warning, "the {Pump} thread does not stop; the node closes without it")]
    public static partial void PumpDoesNotStop(this ILogger log, string pump);

    [LoggerMessage(LogLevel.Information, "members of configuration {Number}: {Members}")]
    public static partial void MembersChanged(this ILogger log, ulong number, MemberList members);

    [LoggerMessage(LogLevel.Error, "cannot connect to all members: {Problem}")]
    public static partial void LinksIncomplete(this ILogger log, string problem);

    [LoggerMessage(LogLevel.Warning, "waiting for the cluster: {Problem}")]
    public static partial void WaitingForCluster(this ILogger log, string problem);

    [LoggerMessage(
        LogLevel.Information, "waiting up to {Seconds} s, because members of a running cluster may call this node")]
    public static partial void WaitingForCall(this ILogger log, double seconds);

    [LoggerMessage(LogLevel.Error, "the data directory is damaged; asking the other members to refill it: {Damage}")]
    public static partial void DamageFound(this ILogger log, string damage);

    [LoggerMessage(
        LogLevel.Warning,
        "the data directory is not that of a member: it was prepared for another cluster, or has lost its identity")]
    public static partial void FilesAreForeign(this ILogger log);

    [LoggerMessage(
        LogLevel.Warning,
        "moved the old files to {Path}; check the disk if they are damaged, and delete them when this node votes "
        + "again")]
    public static partial void FilesMovedAside(this ILogger log, string path);
}
