using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Core;
using Synod.Registers.Messages;

namespace Synod.Registers.Changes;

/// <summary>
/// How a round sends its Prepare and its Accept. An ordinary round sends both to all voters.
/// <see cref="RepairRound"/> has all that a repair does differently.
/// </summary>
internal class RoundKind(RegisterContext context, ChangeApplication application)
{
    protected RegisterContext Context => context;

    protected virtual PeerLane Lane => PeerLane.Data;

    public virtual void Prepare(KeyProposer key, bool isRepeated) =>
        SendPrepare(key, ReceiversOf(key, isRepeated), digest: null);

    /// <summary>A voter has promised. The proposer gets the promise afterwards.</summary>
    public virtual void Promised(KeyProposer key, in Reply promise)
    {
    }

    /// <summary>A quorum has promised.</summary>
    public virtual void Prepared(KeyProposer key)
    {
    }

    /// <summary>Whether an Accept prepares a ballot for the next change.</summary>
    public virtual bool ExpectsChange(KeyProposer key) => true;

    /// <summary>A repetition has the whole value, so it also replaces a lost request for that value.</summary>
    public virtual void Accept(KeyProposer key, bool isRepeated)
    {
        var receivers = ReceiversOf(key, isRepeated);
        if (!isRepeated && key.Patch is { } patch)
        {
            context.Counters.Patches++;
            MessageWriter.AcceptPatch(
                context.Outbox, key.Ticket, key.Accept, patch, isConditional: key.Basis is not null, key.Key.Span);
            context.Outbox.Send(context.Peers.Connected, context.Ballots.Record, Lane);
            return;
        }
        SendAccept(key, receivers);
    }

    /// <summary>How long a refused round waits beyond its back-off.</summary>
    public virtual TimeSpan YieldOf(KeyProposer key, ulong draw) => TimeSpan.Zero;

    /// <summary>Whether a refused round ends after its wait, instead of beginning again.</summary>
    public virtual bool IsOvertaken(KeyProposer key) => false;

    protected MemberSet ReceiversOf(KeyProposer key, bool isRepeated) =>
        isRepeated ? key.Repetitions.Repeat(context, Lane) : key.Repetitions.Begin(context);

    protected void SendPrepare(KeyProposer key, MemberSet receivers, byte[]? digest)
    {
        if (application.Times.ReadsTimeToLive(key))
        {
            context.AskForAges(key.Ticket, key.Key.Span);
        }
        MessageWriter.Prepare(
            context.Outbox, key.Ticket, key.Proposer.Ballot, key.Known.AcceptedBallot, key.Key.Span, digest);
        context.Outbox.Send(receivers, context.Ballots.Record, Lane);
    }

    protected void SendAccept(KeyProposer key, MemberSet receivers)
    {
        if (receivers.Count > 0)
        {
            MessageWriter.Accept(context.Outbox, key.Ticket, key.Accept, key.Basis, key.Key.Span);
            context.Outbox.Send(receivers, context.Ballots.Record, Lane);
        }
    }
}
