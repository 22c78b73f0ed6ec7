namespace Synod.Api.Etcd.Metrics;

/// <summary>Counts messages and their bytes. Any thread may use it.</summary>
internal sealed class MessageMeter
{
    private long _messages;
    private long _bytes;

    public long Messages => Interlocked.Read(ref _messages);

    /// <summary>Bytes of all messages, without the framing.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Counts one message.</summary>
    public void Count(long bytes)
    {
        Interlocked.Increment(ref _messages);
        Interlocked.Add(ref _bytes, bytes);
    }
}
