using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Membership;

/// <summary>
/// What the members say about a rescan. Before it, that is how far the old configuration has come. After it, that is
/// which members have recorded its end.
/// </summary>
/// <param name="context">The objects that the parts of the actor share.</param>
/// <param name="wasEndRecorded"><see cref="IsEndRecorded"/> before a restart of the actor.</param>
internal sealed class RescanSurvey(RegisterContext context, bool wasEndRecorded)
{
    private MemberSet _unfinished = MemberSet.Empty.With(context.Configuration.PlaceOf(context.Self));
    private MemberSet _finished = MemberSet.Empty.With(context.Configuration.PlaceOf(context.Self));

    /// <summary>When the members are asked again.</summary>
    public Instant Next { get; private set; }

    /// <summary>Whether enough members have answered for <see cref="HighestOldRound"/> to hold.</summary>
    public bool HasQuorum => context.Configuration.Quorums.IsPhase1Quorum(_unfinished);

    /// <summary>No older configuration has accepted a value in a higher round.</summary>
    public ulong HighestOldRound { get; private set; } = context.Acceptor.RefusedUpTo;

    public ulong HighestHorizon { get; private set; } = context.Horizons.State.OfAbsent;

    /// <summary>Whether a quorum has recorded that all registers are written.</summary>
    public bool IsEndRecorded { get; private set; } =
        !context.IsChanging && (wasEndRecorded || context.Configuration.Voters.Count == 1);

    public void Ask()
    {
        Next = context.Now + context.Options.ResendAfter;
        MessageWriter.Survey(context.Outbox);
        context.Outbox.SendToOthers(after: 0);
    }

    public void TakeUnfinished(NodeId from, ulong round, ulong horizon)
    {
        _unfinished = _unfinished.With(context.Configuration.PlaceOf(from));
        HighestOldRound = Math.Max(HighestOldRound, round);
        HighestHorizon = Math.Max(HighestHorizon, horizon);
    }

    public void TakeFinished(NodeId from)
    {
        Check.That(!context.IsChanging); // This node counts itself as finished.
        _finished = _finished.With(context.Configuration.PlaceOf(from));
        IsEndRecorded |= context.Configuration.Quorums.IsPhase2Quorum(_finished);
    }
}
