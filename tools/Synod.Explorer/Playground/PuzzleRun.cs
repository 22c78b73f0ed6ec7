using Synod.Explorer.Stories;

namespace Synod.Explorer.Playground;

/// <summary>A move that is possible now.</summary>
/// <param name="Name">Its name in links.</param>
/// <param name="Event">What it does.</param>
/// <param name="Action">The action of the world.</param>
internal sealed record PuzzleMove(string Name, WorldEvent Event, WorldAction Action);

/// <summary>The moves that a user has made on a <see cref="Board"/>. The state depends only on them.</summary>
internal sealed class PuzzleRun(Board board)
{
    private readonly List<StoryLine> _lines = [];
    private bool _hasStopped;

    public IReadOnlyList<StoryLine> Lines => _lines;

    /// <summary>Searches the states that can follow. If they are too many to tell, the task is open.</summary>
    public TaskVerdict Judge() => board.IsSolved() ? TaskVerdict.Solved
        : _hasStopped || GoalSearch.IsOutOfReach(board.WithFewerStates ?? board, board.Save()) ? TaskVerdict.DeadEnd
        : TaskVerdict.Open;

    /// <summary>The actions that would change something. A solved task has none.</summary>
    public List<PuzzleMove> Moves() => [.. AllMoves().DistinctBy(static move => move.Name).Where(Changes)];

    /// <returns>Whether the move is possible. If not, nothing changes.</returns>
    public bool TryMove(string name)
    {
        if (AllMoves().Find(move => move.Name == name) is not { Event: var what } move || !Changes(move))
        {
            return false;
        }
        var (before, isRefused) = (board.StateOf(what.Lane), board.IsRefused?.Invoke(move.Action) == true);
        var chosen = board.Chosen();
        _hasStopped = !board.TryApply(move.Action);
        var after = _hasStopped ? "finds a contradiction and stops" : isRefused ? "refused" : board.StateOf(what.Lane);
        var hasNews = after != before && (what.Mark == EventMark.Receives || _hasStopped);
        var text = hasNews ? $"{what.Text}: {after}" : what.Text;
        _lines.Add(StoryLine.Event(what with { Text = board.Chosen() == chosen ? text : $"{text}: chosen" }));
        return true;
    }

    private List<PuzzleMove> AllMoves()
    {
        var actions = new ActionList();
        if (!_hasStopped && !board.IsSolved())
        {
            board.World.ListActions(actions);
        }
        return
        [
            .. from place in Enumerable.Range(0, actions.Count)
               let what = board.World.Describe(actions[place])
               select new PuzzleMove(NameOf(what), what, actions[place]),
        ];
    }

    /// <summary>The sender, the process and the words, as in <c>p1-a2-Prepare-1.p1</c>.</summary>
    private string NameOf(WorldEvent what)
    {
        var text = $"{board.World.Lanes.ElementAtOrDefault(what.FromLane)} {board.World.Lanes[what.Lane]} {what.Text}";
        return string.Join('-', text.Split([.. " ,:;=()"], StringSplitOptions.RemoveEmptyEntries));
    }

    /// <summary>A delivered message stays in the network, but most of its repetitions have no effect.</summary>
    private bool Changes(PuzzleMove move)
    {
        var before = board.Save();
        var changes = !board.TryApply(move.Action) || !board.Save().AsSpan().SequenceEqual(before);
        board.Load(before);
        return changes;
    }
}
