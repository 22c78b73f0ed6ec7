using System.Buffers;
using Synod.Api.Redis.Protocol;
using Synod.Hosting.Limits;

namespace Synod.Api.Redis.Keys;

/// <summary>
/// Collects the answer to KEYS in the memory for answers. It holds the keys in the form of the protocol, because an
/// object for each key would take several times as much.
/// </summary>
internal sealed class KeyList(ByteBudget answers) : IDisposable
{
    public const string NoMemory =
        "TRYAGAIN other answers take the memory for this list of keys; use SCAN; the command was not executed";

    private const int KeysMax = 1_000_000;

    /// <summary>One list can exceed a smaller budget up to this length, like any other answer.</summary>
    private const int AloneBytesMax = 32 << 20;

    /// <summary>The budget does not count a shorter list, so other clients get one when it is used up.</summary>
    private const int SmallBytes = 4096;

    private readonly Queue<byte[]> _pages = [];
    private long _bytes;
    private long _takenBytes;
    private int _count;

    /// <returns>Null, or the error for the client.</returns>
    public string? TryAdd(List<ReadOnlyMemory<byte>> registers)
    {
        if (registers.Count == 0)
        {
            return null;
        }
        var page = new ArrayBufferWriter<byte>();
        var writer = new ReplyWriter(page);
        registers.ForEach(register => writer.Bulk(Databases.KeyOf(register).Key.Span));
        _bytes += page.WrittenCount;
        if (_count > KeysMax || _bytes > Math.Max(AloneBytesMax, answers.BytesMax))
        {
            return KnownErrors.ManyKeys;
        }
        if (_bytes > SmallBytes)
        {
            if (!answers.TryTakeMore(_bytes - _takenBytes, _takenBytes))
            {
                answers.Want();
                return NoMemory;
            }
            _takenBytes = _bytes;
        }
        _pages.Enqueue(page.WrittenSpan.ToArray());
        _count += registers.Count;
        return null;
    }

    /// <summary>Moves the keys to the connection, which counts them from then on.</summary>
    public void WriteTo(ReplyWriter reply)
    {
        reply.Array(_count);
        while (_pages.TryDequeue(out var page))
        {
            reply.Raw(page);
        }
    }

    public void Dispose() => answers.Return(_takenBytes);
}
