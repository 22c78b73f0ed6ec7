namespace Synod.Api.Etcd.Direct;

/// <summary>The streams of one connection whose responses Kestrel has not ended, and their memory.</summary>
internal sealed class OpenResponses
{
    private readonly HashSet<int> _running = [];
    private readonly Dictionary<int, int> _unread = [];
    private readonly Dictionary<int, DirectBody> _bodies = [];

    /// <summary>The window updates that Kestrel got, because a direct body can take over the window later.</summary>
    private readonly Dictionary<int, long> _granted = [];

    public long RunningBytes => (long)_running.Count * StreamMemory.KestrelStreamBytes;

    public long UnreadBytes { get; private set; }

    public int Count => _running.Count + _unread.Count;

    public IEnumerable<DirectBody> Bodies => _bodies.Values;

    public DirectBody? BodyOf(int stream) => _bodies.GetValueOrDefault(stream);

    public bool Contains(int stream) => _running.Contains(stream) || _unread.ContainsKey(stream);

    public void Open(int stream) => _running.Add(stream);

    public void CountGrant(int stream, int bytes) => _granted[stream] = _granted.GetValueOrDefault(stream) + bytes;

    /// <summary>Takes the window of a stream away from Kestrel. Returns null if the stream has ended.</summary>
    public DirectBody? TakeBody(int stream, ClientOutput output)
    {
        if (!_running.Contains(stream))
        {
            return null;
        }
        var body = _bodies[stream] = new DirectBody(stream, output);
        _granted.Remove(stream, out var granted);
        body.Grant(granted);
        return body;
    }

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
        _granted.Remove(stream);
        _bodies.Remove(stream, out var body);
        body?.End();
    }
}
