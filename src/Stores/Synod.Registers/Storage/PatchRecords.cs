using Synod.Registers.Contents;

namespace Synod.Registers.Storage;

/// <summary>
/// Decides whether the journal takes a patch. It takes the whole value until the data directory has format 7, so no
/// change waits for that format.
/// </summary>
internal sealed class PatchRecords
{
    private bool _wantsFormat;

    /// <summary>See <see cref="RegisterEnvironment.HasPatchFormat"/>.</summary>
    public Func<bool> AreAllowed { get; set; } = static () => false;

    /// <summary>The bytes of all values that were recorded as patches since the start.</summary>
    public long ValueBytes { get; private set; }

    /// <summary>
    /// Takes the values before and after a patch. Only another payload calls for the format. Repairs, the maintenance
    /// of S3 and some reads write an equal one, and a directory keeps its format until a client needs a newer one.
    /// </summary>
    public void Observe(ReadOnlySpan<byte> before, ReadOnlySpan<byte> after) =>
        _wantsFormat |= !AreAllowed() && !ContentHead.PayloadOf(before).SequenceEqual(ContentHead.PayloadOf(after));

    public bool TryAdd(int valueBytes)
    {
        if (!AreAllowed())
        {
            return false;
        }
        ValueBytes += valueBytes;
        return true;
    }

    /// <summary>Whether a patch has called for the format since the last call.</summary>
    public bool TakeFormatRequest()
    {
        var wantsFormat = _wantsFormat;
        _wantsFormat = false;
        return wantsFormat;
    }
}
