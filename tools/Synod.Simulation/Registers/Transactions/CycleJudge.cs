using Synod.Simulation.Clients;
using Synod.Simulation.Judges;

namespace Synod.Simulation.Registers.Transactions;

/// <summary>
/// Strict serializability: what the operations have read and written, and their times, must not order them in a cycle.
/// The last content of a list gives the order of its writes. For a value, the versions give it.
/// </summary>
internal sealed class CycleJudge(List<TransactionOperation> history)
{
    /// <summary>
    /// One write of a key. The state lasts from the event Begin to the event End, then the key is empty.
    /// </summary>
    private sealed record State(TransactionOperation? Writer, Access? Write, ulong Version, int Begin, int End)
    {
        /// <summary>Whether the next writer has found this state, so that the key was never empty in between.</summary>
        public bool WasReplaced { get; set; }
    }

    private readonly OrderGraph _graph = new();
    private readonly List<string> _problems = [];
    private readonly List<(TransactionOperation Reader, Access Read, List<State> States)> _emptyReads = [];

    private IEnumerable<TransactionOperation> Done => history.Where(static o => o.Ending == Ending.Done);

    public static void Judge(Verdicts verdicts, List<TransactionOperation> history)
    {
        var judge = new CycleJudge(history);
        judge.Run();
        judge._problems.Take(3).ToList().ForEach(problem => verdicts.Add("transactions", problem));
    }

    private static int EventOf(TransactionOperation operation) => (int)operation.Number - 1;

    private void Run()
    {
        history.ForEach(operation => _graph.Add(operation));
        _problems.AddRange(history.Where(static o => o.Endings > 1).Select(static o => $"answered twice: {o}"));
        var seen = Done.SelectMany(static o => o.Accesses).SelectMany(static access => access.Found).ToHashSet();
        _problems.AddRange(history.Where(o => o.Ending == Ending.NotDone && seen.Contains(o.Number))
            .Select(static o => $"a failed operation has written: {o}"));
        OrderByTime();
        foreach (var last in history[^1].Accesses)
        {
            OrderByKey(last.Key, last.IsOfList ? StatesOfList(last, seen) : StatesOfValue(last.Key));
        }
        var cycle = _graph.FindCycle();
        if (cycle is null)
        {
            _emptyReads.ForEach(empty => PlaceEmptyRead(empty.Reader, empty.Read, empty.States));
            cycle = _graph.FindCycle();
        }
        if (cycle is not null)
        {
            _problems.Add($"a cycle: {cycle}");
        }
    }

    /// <summary>
    /// A chain of moments stands for the pairs of operations of which one has ended before the other began.
    /// </summary>
    private void OrderByTime()
    {
        var ends = new Queue<TransactionOperation>(Done.OrderBy(static operation => operation.EndedAt));
        var moment = _graph.Add("start");
        foreach (var operation in history.OrderBy(static operation => operation.CalledAt))
        {
            while (ends.TryPeek(out var ended) && ended.EndedAt < operation.CalledAt)
            {
                var next = _graph.Add("later");
                _graph.Order(moment, next);
                _graph.Order(EventOf(ends.Dequeue()), moment = next);
            }
            _graph.Order(moment, EventOf(operation));
            _graph.Order(EventOf(operation.Follows ?? operation), EventOf(operation));
        }
    }

    private State StateOf(TransactionOperation? writer, string key, ulong version) => new(
        writer, writer is null ? null : Array.Find(writer.Accesses, access => access.Key == key), version,
        writer is null ? _graph.Add($"no {key}") : EventOf(writer), _graph.Add($"end of #{writer?.Number} in {key}"));

    private List<State> StatesOfList(Access last, HashSet<ulong> seen)
    {
        foreach (var operation in history.Where(o => o.Ending == Ending.Done || seen.Contains(o.Number)))
        {
            var appends = Array.Exists(operation.Accesses, a => a.Key == last.Key && a.Kind == AccessKind.Append);
            if (last.Found.Count(number => number == operation.Number) is var count && count != (appends ? 1 : 0))
            {
                _problems.Add($"{last.Key} has {count} entries of {operation}");
            }
        }
        return [StateOf(null, last.Key, 0), .. last.Found.Select(n => StateOf(history[(int)n - 1], last.Key, 0))];
    }

    /// <summary>A write with an unknown outcome counts if an operation has found it.</summary>
    private List<State> StatesOfValue(string key)
    {
        var accesses =
            Done.SelectMany(o => o.Accesses.Where(a => a.Key == key).Select(a => (o.Number, Access: a))).ToList();
        var writes = accesses.Where(static a => a.Access.Kind != AccessKind.Read)
            .Select(static a => (a.Number, Version: a.Access.NextVersion))
            .Union(accesses.Where(static a => a.Access.Found.Length > 0).Select(
                a => (a.Access.Found[0], a.Access.Version)))
            .OrderBy(static write => write.Item2).ToList();
        if (writes.DistinctBy(static w => w.Item1).Count() < writes.Count
            || writes.DistinctBy(static w => w.Item2).Count() < writes.Count)
        {
            _problems.Add($"the writes and versions of {key} do not match one to one: {string.Join(' ', writes)}");
        }
        return [StateOf(null, key, 0), .. writes.Select(w => StateOf(history[(int)w.Item1 - 1], key, w.Item2))];
    }

    private void OrderByKey(string key, List<State> states)
    {
        for (var i = 0; i < states.Count; i++)
        {
            _graph.Order(states[i].Begin, states[i].End);
            _graph.Order(i == 0 ? states[0].Begin : states[i - 1].End, states[i].Begin);
        }
        foreach (var (reader, read) in Done.SelectMany(o => o.Accesses.Where(a => a.Key == key).Select(a => (o, a))))
        {
            if (read is { IsOfList: false, Found.Length: 0 })
            {
                _emptyReads.Add((reader, read, states));
                continue;
            }
            var index = states.FindIndex(state => (state.Writer?.Number ?? 0) == read.Found.LastOrDefault());
            if (index < 0 || (read.IsOfList && index != read.Found.Length))
            {
                _problems.Add($"{key} never had what was found by {reader}");
                continue;
            }
            _graph.Order(states[index].Begin, EventOf(reader));
            if (states.ElementAtOrDefault(index + 1)?.Writer == reader)
            {
                states[index].WasReplaced = true;
                continue;
            }
            _graph.Order(EventOf(reader), states[index].End);
        }
    }

    /// <summary>
    /// A removed register has lost its version, so several gaps between the states can fit. The read then lies between
    /// the first and the last of them.
    /// </summary>
    private void PlaceEmptyRead(TransactionOperation reader, Access read, List<State> states)
    {
        var self = EventOf(reader);
        var mayBeHidden = history.Exists(o => o.Ending == Ending.Unknown && o.CalledAt <= reader.EndedAt
            && Array.Exists(o.Accesses, access => access.Key == read.Key && access.Kind != AccessKind.Read));
        var gaps = Enumerable.Range(0, states.Count).Where(i =>
        {
            var (state, next) = (states[i], states.ElementAtOrDefault(i + 1));
            var mayBeEmpty = mayBeHidden || state.Write is null or { Kind: AccessKind.Delete }
                || (state.Write.TimeToLive > 0
                    && reader.EndedAt - state.Writer!.CalledAt >= TimeSpan.FromMilliseconds(state.Write.TimeToLive));
            return mayBeEmpty && !state.WasReplaced
                && (read.Version == 0 || (state.Version <= read.Version && !(next?.Version <= read.Version)))
                && !_graph.Precedes(self, state.End) && (next is null || !_graph.Precedes(next.Begin, self));
        }).ToList();
        if (gaps.Count == 0)
        {
            _problems.Add($"{read.Key} was not empty at any moment of {(reader.IsOfScan ? "the scan " : "")}{reader}");
            return;
        }
        _graph.Order(states[gaps[0]].End, self);
        _graph.Order(self, states.ElementAtOrDefault(gaps[^1] + 1)?.Begin ?? self);
    }
}
