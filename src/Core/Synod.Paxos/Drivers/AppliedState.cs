using Synod.Paxos.Multi;

namespace Synod.Paxos.Drivers;

/// <summary>
/// All that the chosen decrees determine: the application's machine, and a session for the latest life of each member.
/// A member repeats a command until it is chosen, so it can be chosen twice. Its session lets it run only once.
/// </summary>
internal sealed class AppliedState(IStateMachine machine)
{
    private sealed class Session(ulong life) : SessionWindow
    {
        public ulong Life => life;
    }

    private readonly SortedDictionary<NodeId, Session> _sessions = [];

    /// <summary>The machine's first state, until <see cref="TryOutRestore"/> has passed.</summary>
    private Value? _empty = machine.Save();

    public Slot Slot { get; private set; }

    /// <returns>The command and its result; null if the decree runs no command.</returns>
    public (NumberedCommand Command, Value Result)? Apply(LearnedDecree chosen)
    {
        Check.That(chosen.Slot == Slot.Next);
        Slot = chosen.Slot;
        if (chosen.Decree.Kind != DecreeKind.Command)
        {
            return null;
        }
        var command = PaxosCodec.Decode<NumberedCommand>(chosen.Decree.Value.Span);
        if (!_sessions.TryGetValue(command.Node, out var session) || session.Life < command.Life)
        {
            session = new Session(command.Life);
            _sessions[command.Node] = session;
        }
        // The session of an earlier life is gone, so its commands may have run already.
        if (session.Life != command.Life || !session.TryRun(command.Sequence, command.AnsweredBelow))
        {
            return null;
        }
        return (command, machine.Apply(command.Command));
    }

    public bool IsSettled(NodeId node, ulong life, ulong sequence) =>
        _sessions.TryGetValue(node, out var session) && session.Life == life && session.IsSettled(sequence);

    public Snapshot Save()
    {
        var state = machine.Save();
        if (state.Length > ReplicatedLog.StateBytesMax)
        {
            throw new InvalidOperationException(
                $"The machine has saved {state.Length} bytes, but the limit is {ReplicatedLog.StateBytesMax}.");
        }
        TryOutRestore(state);
        var writer = new StateWriter();
        writer.Write(state);
        foreach (var (node, session) in _sessions)
        {
            writer.Write(node);
            writer.WriteNumber(session.Life);
            session.Write(writer);
        }
        return new Snapshot(Slot, writer.Written.ToArray());
    }

    public void Restore(Snapshot snapshot)
    {
        var reader = new StateReader(snapshot.Bytes);
        machine.Restore(reader.ReadValue());
        _sessions.Clear();
        while (!reader.IsAtEnd)
        {
            var node = reader.ReadNodeId();
            var session = new Session(reader.ReadNumber());
            session.Read(ref reader);
            _sessions.Add(node, session);
        }
        Slot = snapshot.Slot;
    }

    /// <summary>Finds a machine that cannot read its own snapshots, while the store still has the commands.</summary>
    private void TryOutRestore(Value state)
    {
        if (_empty is not { } empty || empty == state)
        {
            return;
        }
        foreach (var saved in (Value[])[empty, state])
        {
            machine.Restore(saved);
            if (machine.Save() != saved)
            {
                throw new InvalidOperationException(
                    "After Restore, the machine saves other bytes than it was given. Restore must replace the whole "
                    + "state, and Save must write equal states in the same order.");
            }
        }
        _empty = null;
    }
}
