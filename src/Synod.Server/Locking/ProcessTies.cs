using System.Diagnostics;
using System.IO.Pipes;

namespace Synod.Server.Locking;

/// <summary>
/// Lets the kernel kill the processes below this one when it dies. This acts if the holder and the guard are killed
/// together. The kernel remembers the process and not its id, so a reused id gets no signal.
/// </summary>
internal sealed class ProcessTies : IDisposable
{
    /// <summary>Each tie needs two descriptors, and a process usually may have 1,024.</summary>
    private const int TiesMax = 400;

    private static readonly TimeSpan SearchEvery = TimeSpan.FromSeconds(1);

    /// <summary>The key is a process, or the negative id of a process group.</summary>
    private readonly Dictionary<int, AnonymousPipeServerStream> _ties = [];
    private long _searchedAt = Stopwatch.GetTimestamp();

    /// <summary>A group is tied only through its leader, because any other group can have foreign processes.</summary>
    public void Add(int process, int group)
    {
        var target = process == group ? -group : process;
        if (_ties.Count < TiesMax && !_ties.ContainsKey(target) && !_ties.ContainsKey(-group))
        {
            _ties.Add(target, Pipes.CreateKilling(target));
        }
    }

    /// <summary>Ties the processes outside the tied groups, such as those below <c>timeout</c>.</summary>
    public void SearchIfDue()
    {
        if (Stopwatch.GetElapsedTime(_searchedAt) < SearchEvery)
        {
            return;
        }
        _ties.Keys.Where(static target => !Signals.Exists(target)).ToList().ForEach(Close);
        ProcessTree.Descendants().ForEach(process => Add(process.Id, process.Group));
        _searchedAt = Stopwatch.GetTimestamp();
    }

    public void KillAll() => _ties.Keys.ToList().ForEach(Close);

    public void Dispose() => KillAll();

    private void Close(int target)
    {
        _ties[target].DisposeLocalCopyOfClientHandle();
        _ties[target].Dispose();
        _ties.Remove(target);
    }
}
