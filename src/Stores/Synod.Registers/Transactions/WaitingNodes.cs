using Synod.Paxos;
using Synod.Registers.Core;

namespace Synod.Registers.Transactions;

/// <summary>
/// For each held register, the nodes whose changes this proposer has blocked, in their order. They take turns.
/// Otherwise the proposer's own transactions would always be first at a free register. Safety does not depend on it.
/// </summary>
internal sealed class WaitingNodes(NodeId self, PeerBoard peers)
{
    private const int RegistersMax = 4096;

    /// <summary>A node repeats a blocked change sooner than this. Otherwise it loses its place.</summary>
    private static readonly TimeSpan PlaceKeptFor = TimeSpan.FromMilliseconds(50);

    private readonly SortedDictionary<ulong, List<(NodeId Node, Instant BlockedAt)>> _lines = [];

    public void Add(Instant now, ulong hash, NodeId node)
    {
        if (!_lines.TryGetValue(hash, out var line))
        {
            if (_lines.Count == RegistersMax)
            {
                _lines.Clear();
            }
            _lines.Add(hash, line = []);
        }
        if (line.FindIndex(waiting => waiting.Node == node) is >= 0 and var place)
        {
            line[place] = (node, now);
        }
        else
        {
            line.Add((node, now));
        }
    }

    /// <summary>Whether a node may lock a free register now.</summary>
    public bool IsNext(Instant now, ulong hash, NodeId node)
    {
        if (!_lines.TryGetValue(hash, out var line))
        {
            return true;
        }
        line.RemoveAll(waiting =>
            now - waiting.BlockedAt > PlaceKeptFor || (waiting.Node != self && !peers.IsUp(waiting.Node)));
        return line.Count == 0 || line[0].Node == node;
    }

    /// <summary>A node has had its turn.</summary>
    public void Remove(ulong hash, NodeId node)
    {
        if (_lines.Count > 0 && _lines.TryGetValue(hash, out var line))
        {
            Remove(hash, node, line);
        }
    }

    private void Remove(ulong hash, NodeId node, List<(NodeId Node, Instant BlockedAt)> line)
    {
        line.RemoveAll(waiting => waiting.Node == node);
        if (line.Count == 0)
        {
            _lines.Remove(hash);
        }
    }
}
