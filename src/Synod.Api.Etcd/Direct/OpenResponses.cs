namespace Synod.Api.Etcd.Direct;

/// <summary>The streams of one connection whose responses Kestrel has not ended, and their memory.</summary>
internal sealed class OpenResponses
{
    private readonly Dictionary<int, int> _bytesOfStream = [];

    public long Bytes { get; private set; }

    public void Open(int stream)
    {
        _bytesOfStream.Add(stream, 0);
        Add(stream, StreamMemory.KestrelStreamBytes);
    }

    /// <summary>Adds bytes to a stream, unless the client has reset it meanwhile.</summary>
    public void Add(int stream, int bytes)
    {
        if (_bytesOfStream.TryGetValue(stream, out var before))
        {
            _bytesOfStream[stream] = before + bytes;
            Bytes += bytes;
        }
    }

    public void End(int stream)
    {
        _bytesOfStream.Remove(stream, out var bytes);
        Bytes -= bytes;
    }
}
