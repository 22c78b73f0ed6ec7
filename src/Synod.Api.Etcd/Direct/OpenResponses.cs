namespace Synod.Api.Etcd.Direct;

/// <summary>The streams of one connection whose responses Kestrel has not ended, and their memory.</summary>
internal sealed class OpenResponses
{
    private readonly HashSet<int> _running = [];
    private readonly Dictionary<int, int> _unread = [];

    public long RunningBytes => (long)_running.Count * StreamMemory.KestrelStreamBytes;

    public long UnreadBytes { get; private set; }

    public int Count => _running.Count + _unread.Count;

    public bool Contains(int stream) => _running.Contains(stream) || _unread.ContainsKey(stream);

    public void Open(int stream) => _running.Add(stream);

    /// <summary>Counts the answer of a stream, unless the client has reset it meanwhile.</summary>
    public void CountAnswer(int stream, int bytes)
    {
        if (_running.Remove(stream))
        {
            UnreadBytes += _unread[stream] = StreamMemory.KestrelStreamBytes + bytes;
        }
    }

    public void End(int stream)
    {
        _running.Remove(stream);
        _unread.Remove(stream, out var bytes);
        UnreadBytes -= bytes;
    }
}
