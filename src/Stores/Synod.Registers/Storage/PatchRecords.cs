using Synod.Paxos.Registers;

namespace Synod.Registers.Storage;

/// <summary>
/// Decides whether the journal takes a patch. It takes the whole value until the data directory has format 7, so no
/// change waits for that format.
/// </summary>
internal sealed class PatchRecords
{
    private bool _wasRefused;

    /// <summary>See <see cref="RegisterEnvironment.HasPatchFormat"/>.</summary>
    public Func<bool> AreAllowed { get; set; } = static () => false;

    /// <summary>The bytes of all values that were recorded as patches since the start.</summary>
    public long ValueBytes { get; private set; }

    public bool TryAdd(in Patch patch, int valueBytes)
    {
        if (!AreAllowed())
        {
            // A repair repeats an unchanged value. A restart alone must not end the way back to the last release.
            _wasRefused |= !patch.Pieces.IsEmpty;
            return false;
        }
        ValueBytes += valueBytes;
        return true;
    }

    /// <summary>Whether the patch of a change was refused since the last call.</summary>
    public bool TakeRefusal()
    {
        var wasRefused = _wasRefused;
        _wasRefused = false;
        return wasRefused;
    }
}
