using Synod.Paxos;

namespace Synod.Explorer.Playground;

/// <summary>
/// Searches for any way from a state of a <see cref="Board"/> to its goal. It runs after every move. So it goes depth
/// first, unlike an <see cref="Exploration"/>, which visits far more states to find the shortest way.
/// </summary>
internal static class GoalSearch
{
    /// <summary>The most states of one search. More would delay a move in a browser.</summary>
    private const int StatesMax = 600;

    /// <summary>Whether it is certain that no order of actions reaches the goal. It leaves the start loaded.</summary>
    public static bool IsOutOfReach(Board board, byte[] start)
    {
        var seen = new StateTable();
        var waiting = new Stack<byte[]>([start]);
        var isOutOfReach = true;
        while (isOutOfReach && waiting.TryPop(out var state))
        {
            isOutOfReach = seen.Count < StatesMax && !IsOneStepAway(board, state, seen, waiting);
        }
        board.Load(start);
        return isOutOfReach;
    }

    /// <summary>Tries each action of a state, and adds the new states to those that wait.</summary>
    private static bool IsOneStepAway(Board board, byte[] state, StateTable seen, Stack<byte[]> waiting)
    {
        var actions = new ActionList();
        board.Load(state);
        if (board.IsHopeless())
        {
            return false;
        }
        board.World.ListActions(actions);
        for (var i = 0; i < actions.Count; i++)
        {
            var goesOn = board.TryApply(actions[i]);
            if (board.IsSolved())
            {
                return true;
            }
            var next = board.Save();
            if (next.AsSpan().SequenceEqual(state) && goesOn)
            {
                continue;
            }
            if (goesOn && seen.TryAdd(HashOf(board.World, next)))
            {
                waiting.Push(next);
            }
            board.Load(state);
        }
        return false;
    }

    private static StateHash HashOf(IWorld world, byte[] state)
    {
        if (world is not ISymmetricWorld { IsSymmetric: true } symmetric)
        {
            return StateHash.Of(state);
        }
        var writer = new StateWriter();
        symmetric.WriteSymmetric(writer);
        return StateHash.Of(writer.Written);
    }
}
