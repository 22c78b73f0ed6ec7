using System.Net.Sockets;
using Synod.Protocol.Etcd.Http2;

namespace Synod.LoadGenerator;

/// <summary>Buffers the output to a non-blocking socket.</summary>
internal sealed class SendBuffer
{
    /// <summary>More unsent bytes mean that the server does not read.</summary>
    private const int BytesMax = 64 << 20;

    private byte[] _bytes = new byte[64 << 10];
    private int _start;
    private int _end;

    public bool IsEmpty => _start == _end;

    /// <summary>Appends bytes, which the caller fills in.</summary>
    public Span<byte> Append(int count)
    {
        if (_bytes.Length - _end < count)
        {
            MakeRoom(count);
        }
        var room = _bytes.AsSpan(_end, count);
        _end += count;
        return room;
    }

    public void Append(FrameHeader header, ReadOnlySpan<byte> payload)
    {
        var room = Append(FrameHeader.Bytes + payload.Length);
        header.Write(room);
        payload.CopyTo(room[FrameHeader.Bytes..]);
    }

    /// <summary>Sends as many bytes as the socket accepts.</summary>
    public void Flush(Socket socket)
    {
        while (_start < _end)
        {
            var sent = socket.Send(_bytes.AsSpan(_start, _end - _start), SocketFlags.None, out var error);
            if (error == SocketError.WouldBlock)
            {
                return;
            }
            if (error != SocketError.Success)
            {
                throw new SocketException((int)error);
            }
            _start += sent;
        }
        _start = 0;
        _end = 0;
    }

    private void MakeRoom(int count)
    {
        var pending = _end - _start;
        if (pending + count > BytesMax)
        {
            throw new Http2ProtocolException($"the server does not read: {pending} bytes wait");
        }
        var target = pending + count <= _bytes.Length / 2
            ? _bytes
            : new byte[Math.Max(_bytes.Length * 2, pending + count)];
        Buffer.BlockCopy(_bytes, _start, target, 0, pending);
        _bytes = target;
        _start = 0;
        _end = pending;
    }
}
