using System.Globalization;

namespace Synod.Server.Development;

/// <summary>
/// Compares the states of all nodes with the previous ones, and reports a node that serves again and a new leader. It
/// does no input or output.
/// </summary>
internal sealed class DevWatch
{
    private readonly string[] _names;
    private readonly bool[] _served;
    private readonly bool[] _wasDown;
    private string? _leader;

    /// <summary>Assumes that all nodes serve.</summary>
    /// <param name="names">The names of the nodes.</param>
    /// <param name="leader">The name of the leader, or null.</param>
    public DevWatch(IEnumerable<string> names, string? leader)
    {
        _names = [.. names];
        _served = [.. _names.Select(static _ => true)];
        _wasDown = new bool[_names.Length];
        _leader = leader;
    }

    /// <summary>Compares the nodes with their previous states.</summary>
    /// <param name="states">The states of the nodes, in the order of the names.</param>
    /// <returns>Lines for the user.</returns>
    public IReadOnlyList<string> Compare(IReadOnlyList<DevNodeState> states)
    {
        List<string> lines = [];
        for (var i = 0; i < _names.Length; i++)
        {
            if (states[i].Serves && _wasDown[i])
            {
                lines.Add($"{_names[i]} serves again");
            }
            // A running node knows no leader for a moment when the leadership moves. That is no outage.
            _wasDown[i] = !states[i].Serves && (states[i] == default || !_served[i]);
            _served[i] = states[i].Serves;
        }
        // A former leader that does not know of its successor yet reports an older term.
        var leading = Enumerable.Range(0, _names.Length).Where(i => states[i].Leads).ToArray();
        if (leading.Length > 0 && _names[leading.MaxBy(i => states[i].Term)] is var leader && leader != _leader)
        {
            lines.Add(_leader is null
                ? $"{leader} leads now"
                : string.Create(CultureInfo.InvariantCulture, $"{leader} leads now, after {_leader}"));
            _leader = leader;
        }
        return lines;
    }
}

/// <summary>The state of a node, as it reports it.</summary>
/// <param name="Serves">The node answers and knows a leader.</param>
/// <param name="Leads">The node is the leader.</param>
/// <param name="Term">The round of the leader's ballot.</param>
internal readonly record struct DevNodeState(bool Serves, bool Leads, ulong Term)
{
    /// <summary>The role as text.</summary>
    public string Role => Leads ? "leader" : Serves ? "follower" : "no leader";
}
