using System.Globalization;

namespace Synod.Protocol.Etcd.Http2;

/// <summary>The HTTP/2 error codes (RFC 9113, §7).</summary>
internal static class Http2Error
{
    public const uint None = 0;
    public const uint Protocol = 1;
    public const uint Internal = 2;
    public const uint FlowControl = 3;
    public const uint FrameSize = 6;
    public const uint RefusedStream = 7;
    public const uint Cancel = 8;
    public const uint Compression = 9;
    public const uint EnhanceYourCalm = 11;

    private static readonly string[] Names =
    [
        "NO_ERROR", "PROTOCOL_ERROR", "INTERNAL_ERROR", "FLOW_CONTROL_ERROR", "SETTINGS_TIMEOUT", "STREAM_CLOSED",
        "FRAME_SIZE_ERROR", "REFUSED_STREAM", "CANCEL", "COMPRESSION_ERROR", "CONNECT_ERROR", "ENHANCE_YOUR_CALM",
        "INADEQUATE_SECURITY", "HTTP_1_1_REQUIRED",
    ];

    /// <summary>Returns the name of a code, or its number if it has none.</summary>
    public static string Name(uint code) =>
        code < (uint)Names.Length ? Names[code] : "error " + code.ToString(CultureInfo.InvariantCulture);
}
