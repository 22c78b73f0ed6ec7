using System.Buffers.Binary;
using Google.Protobuf;

namespace Synod.Benchmark.Clients;

/// <summary>The messages of one stream of a <see cref="GrpcConnection"/>.</summary>
internal sealed class GrpcCall(int stream)
{
    private const int PrefixBytes = 5;

    private readonly Mailbox<byte[]> _messages = new();
    private readonly byte[] _prefix = new byte[PrefixBytes];
    private byte[]? _message;
    private int _filled;

    public int Stream => stream;

    public ReadOnlyMemory<byte> Unsent { get; set; }

    public bool IsEnding { get; private set; }

    /// <summary>The window of the stream, less the initial window.</summary>
    public long Credit { get; set; }

    public void Add(IMessage request, bool isLast)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(PrefixBytes + request.CalculateSize());
        bytes[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), bytes.Length - PrefixBytes);
        request.WriteTo(bytes.AsSpan(PrefixBytes));
        Unsent = bytes;
        IsEnding = isLast;
    }

    public async Task<T> ReadAsync<T>()
        where T : IMessage, new()
    {
        var message = new T();
        message.MergeFrom((ReadOnlySpan<byte>)await _messages.ReadAsync());
        return message;
    }

    public void Take(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty || _filled == _message?.Length)
        {
            var target = _message ?? _prefix;
            var length = Math.Min(data.Length, target.Length - _filled);
            data[..length].CopyTo(target.AsSpan(_filled));
            data = data[length..];
            _filled += length;
            if (_filled < target.Length)
            {
                return;
            }
            _filled = 0;
            if (_message is null)
            {
                _message = GC.AllocateUninitializedArray<byte>(BinaryPrimitives.ReadInt32BigEndian(_prefix.AsSpan(1)));
            }
            else
            {
                _message = null;
                _messages.Add(target);
            }
        }
    }
}
