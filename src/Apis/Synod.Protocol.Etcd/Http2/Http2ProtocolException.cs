namespace Synod.Protocol.Etcd.Http2;

/// <summary>The other end violated the protocol or a limit. The connection cannot be used any more.</summary>
internal sealed class Http2ProtocolException(string message, uint code = Http2Error.Protocol) : Exception(message)
{
    /// <summary>The error code for the GOAWAY frame.</summary>
    public uint Code => code;
}
