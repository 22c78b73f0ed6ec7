using Synod.Paxos;

namespace Synod.Explorer.Playground;

/// <summary>A world of the explorer, with what a user needs to play it.</summary>
/// <param name="World">The world, in its initial state.</param>
/// <param name="StateOf">Describes the memory of a lane.</param>
/// <param name="Chosen">Says what is chosen, even if no process knows it.</param>
/// <param name="IsSolved">Whether the present state is the goal.</param>
/// <param name="IsRefused">Whether an action is a request that its receiver refuses, if the world can tell.</param>
internal sealed record Board(
    IWorld World, Func<int, string> StateOf, Func<string> Chosen, Func<bool> IsSolved,
    Func<WorldAction, bool>? IsRefused = null)
{
    /// <summary>The same board without the messages that can only be refused. A search prefers it.</summary>
    public Board? WithFewerStates { get; init; }

    /// <summary>A quick sign of a dead end, where a search would take too long. It may miss some.</summary>
    public Func<bool> IsHopeless { get; init; } = static () => false;

    /// <summary>A real class can notice the effect of a planted bug. It then stops, as it would in a node.</summary>
    /// <returns>Whether all processes still run.</returns>
    public bool TryApply(WorldAction action)
    {
        try
        {
            World.Apply(action);
            return true;
        }
        catch (InvariantViolatedException)
        {
            return false;
        }
    }

    public byte[] Save()
    {
        var writer = new StateWriter();
        World.Write(writer);
        return writer.Written.ToArray();
    }

    public void Load(byte[] state)
    {
        var reader = new StateReader(state);
        World.Read(ref reader);
    }
}
