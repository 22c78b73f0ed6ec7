using Synod.Explorer.Playground;

namespace Synod.Explorer.Tests.Playground;

/// <summary>All states that can follow the present one of a board, found without limits or shortcuts.</summary>
internal sealed class PuzzleMap
{
    private const string Goal = "goal";

    private readonly Dictionary<string, HashSet<string>> _parents = new() { [Goal] = [] };
    private readonly HashSet<string> _open = [];

    public PuzzleMap(Board board)
    {
        var start = Convert.ToHexString(board.Save());
        _parents[start] = [];
        var waiting = new Stack<string>([start]);
        while (waiting.TryPop(out var state))
        {
            foreach (var next in Follow(board, Convert.FromHexString(state)))
            {
                if (_parents.TryAdd(next, []))
                {
                    waiting.Push(next);
                }
                _parents[next].Add(state);
            }
        }
        MarkOpen(Goal);
    }

    public HashSet<string> ChosenInSolutions { get; } = [];

    /// <summary>The states from which the goal can be reached.</summary>
    public IEnumerable<byte[]> Open => _open.Select(Convert.FromHexString);

    /// <summary>The other states that are one move away from an open one.</summary>
    public IEnumerable<byte[]> FirstDeadEnds =>
        from entry in _parents
        where entry.Key != Goal && !_open.Contains(entry.Key) && _open.Overlaps(entry.Value)
        select Convert.FromHexString(entry.Key);

    private IEnumerable<string> Follow(Board board, byte[] state)
    {
        var actions = new ActionList();
        board.Load(state);
        board.World.ListActions(actions);
        for (var i = 0; i < actions.Count; i++)
        {
            board.Load(state);
            var goesOn = board.TryApply(actions[i]);
            if (board.IsSolved())
            {
                ChosenInSolutions.Add(board.Chosen());
                yield return Goal;
            }
            else if (goesOn)
            {
                yield return Convert.ToHexString(board.Save());
            }
        }
    }

    private void MarkOpen(string state)
    {
        foreach (var parent in _parents[state])
        {
            if (_open.Add(parent))
            {
                MarkOpen(parent);
            }
        }
    }
}
