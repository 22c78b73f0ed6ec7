namespace Synod.Registers.Requests;

/// <summary>
/// Limits the bytes that the changes rewrite which one client starts together. Only the node knows the lengths of their
/// values. It hands back the changes that find the window full, so no request waits inside the node. The client submits
/// them again when all others have ended.
/// </summary>
/// <param name="returned">Called on a thread of the node in place of an end method of such a change.</param>
internal sealed class ChangeWindow(Action returned)
{
    private readonly List<ChangeRequest> _returned = [];
    private long _bytes;

    /// <summary>Counts a change unless the window is full. So the first change always fits.</summary>
    public bool TryEnter(ChangeRequest change, int valueBytes, int bytesMax)
    {
        var hasRoom = _bytes < bytesMax;
        _bytes += Math.Max(valueBytes, change.CreatedBytes) + change.Change.Length;
        return hasRoom;
    }

    public void Return(ChangeRequest change)
    {
        _returned.Add(change);
        returned();
    }

    /// <summary>Empties the window while no change is in progress. Returns those that have not run, in order.</summary>
    public ChangeRequest[] Restart()
    {
        var changes = _returned.ToArray();
        _returned.Clear();
        _bytes = 0;
        return changes;
    }
}
