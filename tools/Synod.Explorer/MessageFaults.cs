using Synod.Paxos;

namespace Synod.Explorer;

/// <summary>Losses and duplications of messages as actions of a world, up to a limit of each.</summary>
/// <param name="pool">The network. It must not keep copies unless both limits are 0.</param>
/// <param name="lossesMax">The most losses.</param>
/// <param name="duplicationsMax">The most duplications.</param>
internal sealed class MessageFaults(MessagePool pool, int lossesMax, int duplicationsMax)
{
    private const int Lose = 101;
    private const int Duplicate = 102;
    private int _losses;
    private int _duplications;

    /// <summary>Lists the faults that can happen to a message.</summary>
    /// <param name="actions">Receives the actions.</param>
    /// <param name="sender">The lane of the sender, in which the fault is drawn.</param>
    /// <param name="code">The code of the message.</param>
    public void ListActions(ActionList actions, int sender, ulong code)
    {
        if (_losses < lossesMax)
        {
            actions.Add(new WorldAction(Lose, sender, code));
        }
        if (_duplications < duplicationsMax)
        {
            actions.Add(new WorldAction(Duplicate, sender, code));
        }
    }

    /// <summary>Applies an action. Returns false if the action is not a fault of a message.</summary>
    public bool TryApply(in WorldAction action)
    {
        switch (action.Kind)
        {
            case Lose:
                _losses++;
                pool.Lose(action.Argument);
                return true;
            case Duplicate:
                _duplications++;
                pool.Duplicate(action.Argument);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Describes an action; null if the action is not a fault of a message.</summary>
    public static WorldEvent? Describe(in WorldAction action, Func<ulong, string> describeMessage) => action.Kind switch
    {
        Lose => new($"lost: {describeMessage(action.Argument)}", action.Process, EventMark.Loses),
        Duplicate => new($"duplicated: {describeMessage(action.Argument)}", action.Process, EventMark.Loses),
        _ => null,
    };

    public void Clear() => (_losses, _duplications) = (0, 0);

    public void Write(StateWriter writer)
    {
        writer.WriteByte((byte)_losses);
        writer.WriteByte((byte)_duplications);
    }

    public void Read(ref StateReader reader) => (_losses, _duplications) = (reader.ReadByte(), reader.ReadByte());
}
