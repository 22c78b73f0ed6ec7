using Synod.Registers.Scans;
using Synod.Registers.Storage;

namespace Synod.Registers.Repair;

/// <summary>The ranges in which a quorum may still differ from this node, from coarse to fine.</summary>
internal sealed class RangeSearch(DigestTree own)
{
    /// <summary>The finest ranges come first, so it holds at most the parts of one question for each depth.</summary>
    private readonly Stack<HashRange> _open = new();
    private readonly List<HashRange> _found = [];

    /// <summary>The ranges of the current question.</summary>
    public HashRange[] Asked { get; private set; } = [HashRange.All];

    /// <summary>Finds the ranges that the answers of a quorum leave open.</summary>
    /// <param name="answers">The answers.</param>
    /// <param name="held">
    /// Receives this node's registers in the ranges that all peers have listed; null if only those of peers matter.
    /// </param>
    /// <returns>False if a node can neither list nor divide a range.</returns>
    public bool TryCompare(IReadOnlyList<RangeAnswer> answers, List<ScanEntry>? held)
    {
        var answered = answers.Aggregate(Asked.Length, static (least, answer) => Math.Min(least, answer.Digests.Count));
        _found.Clear();
        _found.AddRange(Asked[answered..]);
        for (var i = 0; i < answered; i++)
        {
            var theirs = answers.Select(answer => answer.Digests[i]).OfType<ulong[]>().ToList();
            if (held is not null && theirs.Count < answers.Count && (theirs.Count > 0 || !own.TryList(Asked[i], held)))
            {
                if (Asked[i].Depth == HashRange.DepthMax)
                {
                    return false;
                }
                _found.AddRange(Enumerable.Range(0, HashRange.Parts).Select(Asked[i].Part));
                continue;
            }
            var digests = theirs.Count == 0 ? [] : own.DigestsOf(Asked[i]);
            _found.AddRange(Enumerable.Range(0, digests.Length)
                .Where(part => theirs.Exists(peer => peer[part] != digests[part])).Select(Asked[i].Part));
        }
        return answered > 0;
    }

    /// <summary>Goes to the next question, after this node has got all listed registers.</summary>
    /// <returns>False if no range is open.</returns>
    public bool TryAdvance()
    {
        _found.ForEach(_open.Push);
        Asked = new HashRange[Math.Min(_open.Count, RangeAnswer.RangesMax)];
        for (var i = 0; i < Asked.Length; i++)
        {
            Asked[i] = _open.Pop();
        }
        return Asked.Length > 0;
    }
}
