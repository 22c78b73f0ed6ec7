using System.Globalization;
using Synod.Engine;
using Synod.Engine.Lifecycle;
using Synod.Hosting;
using Synod.Node.Checkup;
using Synod.Node.Strength;

namespace Synod.Api.Console.Status;

/// <summary>What one node knows of itself and its cluster. See docs/reference/the-consoles-api.md.</summary>
internal sealed record NodeReport(
    long Time, string Name, string Cluster, IReadOnlyList<MemberReport> Members, IReadOnlyList<GroupReport> Groups,
    IReadOnlyList<AlarmReport> Alarms, StoreReport Store, bool HasRegisters, bool HaveRegistersStopped,
    string State, string? Problem)
{
    public bool HasExplorer { get; init; }

    /// <summary>Changes with users and roles, so that a console asks for its rights again; 0 without users.</summary>
    public ulong AccessRevision { get; init; }

    public IReadOnlyList<StoreSize> Stores { get; init; } = [];

    public IReadOnlyList<Weakness> Weaknesses { get; init; } = [];

    public IReadOnlyList<Finding> Findings { get; init; } = [];

    public int FailuresTolerated { get; init; }

    public BackupAge? Backup { get; init; }

    public Outlook? Outlook { get; init; }

    public ContentReport? Content { get; init; }

    /// <summary>Reads counters only, so it works without a quorum and delays no request.</summary>
    public static NodeReport Of(HostedNode hosted)
    {
        var (node, figures) = (hosted.Node.Node, hosted.Node.Figures);
        var (members, syncs, state) = (node.Members, node.Journal?.SyncTimes, hosted.State);
        return new NodeReport(
            hosted.Http.Time.GetUtcNow().ToUnixTimeMilliseconds(), hosted.Options.Name, Hex(hosted.Node.ClusterId),
            [.. members.Select(member => MemberReport.Of(member, node))],
            [
                GroupReport.Of("keys", node, members),
                .. hosted.Groups.OrderBy(static group => group.Value.State.Group)
                    .Select(group => GroupReport.Of(group.Key, group.Value, members)),
            ],
            [.. hosted.Alarms.Select(
                alarm => new AlarmReport(Hex(alarm.Member), alarm.Kind.ToString().ToUpperInvariant()))],
            new StoreReport(
                figures.Revision, figures.Keys, figures.Leases, figures.BytesUsed, syncs?.Count ?? 0,
                syncs?.Sum.TotalSeconds ?? 0),
            hosted.Registers is not null,
            state.Stores.Any(static store => store is { Store.HasLog: false, Condition: StoreCondition.Stopped }),
            state.PhaseText, state.Problem)
        {
            AccessRevision = hosted.Authenticator.Access is { IsEnabled: true } access ? access.Revision : 0,
            Weaknesses = hosted.Weaknesses,
            Findings = hosted.Findings,
            FailuresTolerated = state.FailuresTolerated,
            Backup = hosted.Checkup.Backup,
            Outlook = hosted.Checkup.Outlook,
            Content = hosted.Content,
        };
    }

    public static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    /// <summary>
    /// Whether a member, a leader, an alarm or the state has changed, which a console must show at once.
    /// </summary>
    public bool HasNewsSince(NodeReport before) =>
        !Members.Select(static m => m.IsConnected).SequenceEqual(before.Members.Select(static m => m.IsConnected))
        || !Groups.Select(static g => g.Leader).SequenceEqual(before.Groups.Select(static g => g.Leader))
        || !Alarms.SequenceEqual(before.Alarms) || State != before.State;
}

internal sealed record MemberReport(
    string Id, string Name, string Version, int FeatureLevel, bool IsLearner, IReadOnlyList<string> ClientUrls,
    IReadOnlyList<string> PeerUrls, bool IsConnected, bool HearsLeader, bool IsDiskFull, ulong? Chosen,
    double? RoundTripSeconds)
{
    public static MemberReport Of(Member member, StateMachineNode node)
    {
        var status = node.Status;
        var isSelf = member.Id == status.Self;
        var heartbeat = isSelf ? null : node.LastHeartbeatOf(member.Id);
        return new MemberReport(
            NodeReport.Hex(member.PublicId), member.Name, member.ProductVersion, (int)member.Level, member.IsLearner,
            member.ClientUrls, member.PeerUrls,
            IsConnected: isSelf || heartbeat is not null,
            HearsLeader: status.Leader.Number != 0 && (isSelf || heartbeat?.Leader.Node == status.Leader),
            IsDiskFull: isSelf ? status.NoSpace is not null : status.FullPeers.Contains(member.Id),
            Chosen: isSelf ? status.ChosenUpTo.Number : heartbeat?.ChosenUpTo.Number,
            RoundTripSeconds: heartbeat is null ? null : node.RoundTripOf(member.Id).TotalSeconds);
    }
}

internal sealed record GroupReport(
    string Name, string? Leader, ulong Round, ulong Chosen, ulong Applied, bool IsServing, string? Fault)
{
    public static GroupReport Of(string name, StateMachineNode node, IReadOnlyList<Member> members)
    {
        var status = node.Status;
        return new GroupReport(
            name, members.FirstOrDefault(member => member.Id == status.Leader)?.Name, status.Ballot.Round,
            status.ChosenUpTo.Number, status.AppliedUpTo.Number, status.Serving, status.Fault);
    }
}

internal sealed record AlarmReport(string Member, string Kind);

internal sealed record StoreReport(long Revision, long Keys, long Leases, long Bytes, long Syncs, double SyncSeconds);
