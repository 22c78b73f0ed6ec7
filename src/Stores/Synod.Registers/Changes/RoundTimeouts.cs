using Synod.Registers.Core;
using Synod.Registers.Requests;

namespace Synod.Registers.Changes;

/// <summary>Decides what a round does when its timer runs out: it repeats, waits, begins again or gives up.</summary>
internal sealed class RoundTimeouts(
    RegisterContext context, RoundTable table, RoundPhases phases, ChangeForwarding forwarding, ChangeEndings endings,
    RoundKinds kinds)
{
    /// <summary>Continues an attempt that got no answer in time, or whose waiting time is over.</summary>
    public void Continue(KeyProposer key)
    {
        LongTransfers.Prolong(context, key);
        if (endings.GiveUpOverdue(key) && key.Stage == Stage.Proposing)
        {
            phases.Restart(key); // The proposed value contains a change whose request has timed out.
        }
        if (key.Pending.Length == 0)
        {
            table.Release(key);
            return;
        }
        table.Wait(key, context.Options.ResendAfter);
        switch (key.Stage)
        {
            case Stage.Preparing or Stage.Prepared or Stage.Proposing when key.WasRefused:
            case Stage.Proposing when key.Basis is not null && !context.Peers.AllowConditionalAccepts:
                phases.BackOff(key);
                break;
            case Stage.BackingOff when kinds.Of(key).IsOvertaken(key):
                GiveUp(key, RegisterFailure.NoQuorum);
                break;
            case Stage.Preparing:
                kinds.Of(key).Prepare(key, isRepeated: true);
                break;
            case Stage.Prepared:
                phases.ProposeWithinSlice(key);
                break;
            case Stage.Proposing:
                kinds.Of(key).Accept(key, isRepeated: true);
                break;
            case Stage.Forwarding when !key.AwaitsOutcomes:
                table.Queue(key); // The forwarded changes have timed out.
                break;
            case Stage.Forwarding or Stage.AwaitingTurn or Stage.Yielding when forwarding.IsWorthWaiting(key):
                table.Wait(key, context.Silence.CheckEvery);
                break;
            case Stage.Forwarding or Stage.AwaitingTurn or Stage.Yielding:
                context.Peers.MarkSilent(key.Awaited);
                table.TakeBack(key.Awaited);
                break;
            default:
                table.Queue(key);
                break;
        }
    }

    /// <summary>Ends all requests of a register without a result.</summary>
    public void GiveUp(KeyProposer key, RegisterFailure failure)
    {
        foreach (ref var change in key.Pending)
        {
            endings.GiveUp(change, failure);
        }
        table.Release(key);
    }
}
