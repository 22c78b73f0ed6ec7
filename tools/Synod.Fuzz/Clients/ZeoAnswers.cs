using System.Buffers;
using MessagePack;
using Synod.Api.Zeo.Connections;
using Synod.Api.Zeo.Protocol;

namespace Synod.Fuzz.Clients;

/// <summary>Checks the messages that a ZEO client gets, and keeps what its next requests need.</summary>
internal sealed class ZeoAnswers
{
    private const int ErrorFlag = 2;

    private byte[] _lastTid = new byte[sizeof(ulong)];

    public bool HasError { get; private set; }

    /// <summary>Whether the server must answer a message, or else close the connection.</summary>
    public static bool IsAwaited(byte[] message)
    {
        try
        {
            return ZeoRequest.Read(message) is { WantsAnswer: true, Method: not ".reply" };
        }
        catch (Exception e) when (CallDispatcher.IsMalformed(e))
        {
            return true;
        }
    }

    /// <summary>Replaces <see cref="ZeoScripts.LastTid"/> in a request.</summary>
    public byte[] WithLastTid(byte[] request)
    {
        for (var at = 0; at < request.Length; at++)
        {
            if (request.AsSpan(at).StartsWith(ZeoScripts.LastTid))
            {
                _lastTid.CopyTo(request, at);
            }
        }
        return request;
    }

    /// <summary>Returns whether a message is an answer, and not a notification.</summary>
    public bool Take(ReadOnlyMemory<byte> message)
    {
        var reader = new MessagePackReader(message);
        var parts = reader.ReadArrayHeader();
        reader.Skip();
        HasError |= reader.ReadInt32() == ErrorFlag;
        var isAnswer = reader.ReadString() == ".reply";
        if (reader.ReadRaw() is [MessagePackCode.Bin8, sizeof(ulong), .. var tid])
        {
            _lastTid = tid;
        }
        return parts == 4 && reader.End ? isAnswer : throw new FindingException("a message of the server is malformed");
    }
}
