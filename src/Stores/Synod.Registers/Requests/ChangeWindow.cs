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

    /// <summary>The changes that have entered, without those that have timed out.</summary>
    private int _inTime;

    /// <summary>
    /// Whether all changes of the last round have timed out. Then the others fail at once. Otherwise a pipeline would
    /// wait minutes for a quorum, and could take effect long after its client has given up.
    /// </summary>
    private bool _isStalled;

    /// <summary>Counts a change unless the window is full. So the first change fits, however long it is.</summary>
    public bool TryEnter(ChangeRequest change, int valueBytes, int bytesMax)
    {
        var hasRoom = _bytes < bytesMax && !_isStalled;
        _inTime += hasRoom ? 1 : 0;
        _bytes += Math.Max(valueBytes, change.CreatedBytes) + change.Change.Length;
        return hasRoom;
    }

    public void Failed(RegisterFailure failure)
    {
        if (failure is RegisterFailure.NoQuorum or RegisterFailure.Unknown)
        {
            _inTime--;
        }
    }

    public void Return(ChangeRequest change)
    {
        if (_isStalled)
        {
            change.Fail(RegisterFailure.NoQuorum);
            return;
        }
        _returned.Add(change);
        returned();
    }

    /// <summary>Empties the window while no change is in progress. Returns those that have not run, in order.</summary>
    public ChangeRequest[] Restart()
    {
        var changes = _returned.ToArray();
        _returned.Clear();
        (_isStalled, _inTime, _bytes) = (changes.Length > 0 && _inTime == 0, 0, 0);
        return changes;
    }
}
