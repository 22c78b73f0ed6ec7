using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>
/// Ends single streams for mistakes of the client (RFC 9113, §5.4.2). The other streams continue, because a proxy
/// shares one connection among many clients.
/// </summary>
internal sealed class StreamErrors(ClientOutput output, DirectCalls calls, KestrelRelay kestrel)
{
    // A table size of 0, then ":status: 431" with a name of the static table.
    private static readonly byte[] s_tooLarge = [0x20, 0x08, 3, .. "431"u8];

    /// <summary>Refuses a new stream if its headers or the limit of streams require that.</summary>
    public bool TryRefuse(int stream, in FieldRules fields, bool hasClientEnded)
    {
        if (fields.IsMalformed)
        {
            output.Bytes.Reset(stream, Http2Error.Protocol);
        }
        else if (fields.IsTooLarge)
        {
            output.Bytes.Headers(stream, s_tooLarge.AsSpan(output.Settings.HasReducedHeaderTable ? 0 : 1), true);
            if (!hasClientEnded)
            {
                output.Bytes.Reset(stream, Http2Error.None);
            }
        }
        else if (calls.HasAtLeast(kestrel.StreamsMax - kestrel.Responses.Count))
        {
            output.Bytes.Reset(stream, Http2Error.RefusedStream);
        }
        else
        {
            return false;
        }
        return true;
    }

    /// <summary>Resets a direct call or a stream of Kestrel, unless it has ended.</summary>
    public void Reset(int stream, uint code)
    {
        if (calls.Find(stream) is { } call)
        {
            calls.Reset(call, code);
        }
        else if (kestrel.TryCancel(stream))
        {
            output.Bytes.Reset(stream, code);
        }
    }
}
