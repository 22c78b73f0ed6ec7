using Synod.Registers.Core;

namespace Synod.Registers.Expiry;

/// <summary>
/// Writes raised counts to the journal. One message can raise all counts, so a batch waits until the last one is
/// durable. Otherwise clients would wait for all of them.
/// </summary>
internal sealed class AgeRecording(RegisterContext context)
{
    /// <summary>Values count too, because the journal stores a new count together with its value.</summary>
    private const int BatchBytesMax = 128 << 10;

    private ulong _lastRecord;

    /// <param name="persistedUpTo">The last durable record.</param>
    public void Turn(ulong persistedUpTo)
    {
        if (_lastRecord > persistedUpTo || context.Acceptor.IsDiskFull)
        {
            return;
        }
        var bytes = 0;
        while (bytes < BatchBytesMax && context.Expiries.TryTakeUnrecorded(out var key))
        {
            context.Acceptor.RecordAge(key);
            bytes += key.Length + context.Acceptor.LengthOf(key);
            _lastRecord = context.Acceptor.NewestRecord;
        }
    }
}
