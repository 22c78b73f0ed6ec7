using Synod.Engine.Log;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Nodes;

namespace Synod.Simulation.Judges;

/// <summary>
/// A command that has run, was given up or has lost its session is settled. It changes nothing when it is chosen, and
/// stays settled in each later snapshot.
/// </summary>
internal sealed class SessionJudge(Verdicts verdicts)
{
    /// <summary>The chosen commands, in the order of their slots.</summary>
    private readonly List<(Slot Slot, CommandEnvelope Envelope)> _commands = [];

    /// <summary>The life must have the key-value store.</summary>
    public void Watch(Life life)
    {
        var state = life.Node!.State;
        (Slot Slot, ulong EffectSum)? settled = null;
        state.OnInstalled += slot => Installed(life, slot);
        state.OnApplied += learned =>
        {
            if (settled is { } last && last.Slot == state.AppliedUpTo && last.EffectSum != state.Machine.EffectSum)
            {
                verdicts.Add("sessions", $"{life.Name} has run the settled command of slot {last.Slot}");
            }
            if (EnvelopeOf(learned.Decree) is not { Kind: EnvelopeKind.Command } envelope)
            {
                return;
            }
            if (state.Sessions.IsSettled(envelope.Session, envelope.Sequence))
            {
                settled = (learned.Slot, state.Machine.EffectSum);
            }
            else if (_commands.Count == 0 || _commands[^1].Slot < learned.Slot)
            {
                _commands.Add((learned.Slot, envelope));
            }
        };
    }

    private static CommandEnvelope? EnvelopeOf(in Decree decree) =>
        decree.Kind == DecreeKind.Command && CommandEnvelope.TryRead(decree.Value.Span, out var envelope, out _)
            ? envelope : null;

    private void Installed(Life life, Slot snapshot)
    {
        foreach (var (slot, envelope) in _commands.TakeWhile(command => command.Slot <= snapshot))
        {
            if (!life.Node!.State.Sessions.IsSettled(envelope.Session, envelope.Sequence))
            {
                verdicts.Add("sessions", $"after snapshot {snapshot}, {life.Name} would run slot {slot} again");
                return;
            }
        }
    }
}
