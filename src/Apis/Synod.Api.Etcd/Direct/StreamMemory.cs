using Synod.Node.Limits;

namespace Synod.Api.Etcd.Direct;

/// <summary>A connection whose streams count in <see cref="StreamMemory"/>. Any thread may call it.</summary>
internal interface IStreamHolder
{
    /// <summary>Counts an answer that Kestrel keeps until the client has read it.</summary>
    void CountAnswer(int stream, int bytes);

    /// <summary>Disconnects the client soon. It must not block.</summary>
    void Evict();
}

/// <summary>The memory of the streams of one connection.</summary>
/// <param name="All">The bytes of all streams.</param>
/// <param name="Unread">The part that belongs to calls which have ended.</param>
internal readonly record struct StreamBytes(long All, long Unread)
{
    private const int StepBytes = 32 * 1024;
    private const int UnreadWeight = 64;

    /// <summary>Unread answers weigh more. Otherwise stalled clients would displace one with many watches.</summary>
    public long Weight => All + (UnreadWeight * Unread);

    /// <summary>Connections report whole steps, so that most calls need no shared lock.</summary>
    public StreamBytes RoundDown() => new(All - (All % StepBytes), Unread - (Unread % StepBytes));
}

/// <summary>
/// Limits the memory of the HTTP/2 streams of all connections. A stream outlasts its call until the client has read
/// the answer, so the limit of open calls does not cover it. See docs/decisions/0034.
/// </summary>
/// <param name="bytesMax">Above this, the connection with the highest weight is evicted.</param>
/// <param name="more">It is added to that limit.</param>
internal sealed class StreamMemory(long bytesMax, MemoryShare? more = null)
{
    /// <summary>The memory of one stream of Kestrel, without its answer.</summary>
    public const int KestrelStreamBytes = 16 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<IStreamHolder, StreamBytes> _held = [];
    private long _bytes;

    /// <summary>Replaces the bytes of a connection. A connection that ends must report 0.</summary>
    public void Report(IStreamHolder holder, StreamBytes bytes)
    {
        lock (_gate)
        {
            Forget(holder);
            if (bytes.All > 0)
            {
                _held.Add(holder, bytes);
                _bytes += bytes.All;
            }
            while (_bytes > bytesMax + (more?.BytesMax ?? 0))
            {
                var largest = _held.MaxBy(static entry => entry.Value.Weight).Key;
                Forget(largest);
                largest.Evict();
            }
        }
    }

    private void Forget(IStreamHolder holder)
    {
        _held.Remove(holder, out var bytes);
        _bytes -= bytes.All;
    }
}
