using System.Runtime.InteropServices;
using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Simulation.Judges;

namespace Synod.Simulation.Library;

/// <summary>A read of the list, or a write that adds its own number.</summary>
/// <param name="Number">No other request has it.</param>
/// <param name="IsRead">Whether it is a read.</param>
/// <param name="KnownLength">The length of the longest list that any request had returned when this one began.</param>
internal sealed record ListRequest(int Number, bool IsRead, int KnownLength)
{
    public Value Entry => new(BitConverter.GetBytes(Number));
}

/// <summary>
/// Every result is the whole list, and so names its place in the history. The history is linearizable if all lists are
/// prefixes of one list, and if no request returns less than an earlier one. That needs no search.
/// </summary>
internal sealed class ListJudge(Verdicts verdicts)
{
    private readonly List<int> _longest = [];
    private readonly HashSet<int> _entries = [];
    private readonly Dictionary<int, OutcomeKind> _outcomes = [];
    private int _requests;
    private int _knownLength;

    public int CountOf(OutcomeKind kind) => _outcomes.Values.Count(each => each == kind);

    public int UnknownButDone =>
        _entries.Count(entry => _outcomes.TryGetValue(entry, out var kind) && kind == OutcomeKind.Unknown);

    public ListRequest Begin(bool isRead) => new(++_requests, isRead, _knownLength);

    public void End(ListRequest request, Outcome outcome)
    {
        if (!_outcomes.TryAdd(request.Number, outcome.Kind))
        {
            verdicts.Add("outcomes", $"request {request.Number} ends twice");
        }
        JudgeEffect(request.Number);
        if (outcome.Kind != OutcomeKind.Done)
        {
            return;
        }
        Observe(outcome.Result);
        var list = MemoryMarshal.Cast<byte, int>(outcome.Result.Span);
        if (!request.IsRead && !list.EndsWith(request.Number))
        {
            verdicts.Add("outcomes", $"write {request.Number} gets the result of another one");
        }
        if (list.Length < request.KnownLength + (request.IsRead ? 0 : 1))
        {
            verdicts.Add(
                "linearizability", $"request {request.Number} sees {list.Length} of {request.KnownLength} writes");
        }
        _knownLength = Math.Max(_knownLength, list.Length);
    }

    public void Observe(Value state)
    {
        var list = MemoryMarshal.Cast<byte, int>(state.Span);
        var common = list.CommonPrefixLength(CollectionsMarshal.AsSpan(_longest));
        if (common < Math.Min(list.Length, _longest.Count))
        {
            verdicts.Add("agreement", $"place {common} has the writes {_longest[common]} and {list[common]}");
            return;
        }
        foreach (var entry in list[common..])
        {
            _longest.Add(entry);
            if (!_entries.Add(entry))
            {
                verdicts.Add("once", $"write {entry} takes effect twice");
            }
            JudgeEffect(entry);
        }
    }

    private void JudgeEffect(int number)
    {
        if (_entries.Contains(number) && _outcomes.TryGetValue(number, out var kind) && kind == OutcomeKind.NotDone)
        {
            verdicts.Add("outcomes", $"write {number} is reported as not done, and takes effect");
        }
    }
}
