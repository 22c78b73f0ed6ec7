using System.Buffers.Binary;

namespace Synod.Protocol.Etcd.Http2;

/// <summary>The settings of the other end of a connection (RFC 9113, §6.5.2).</summary>
internal struct PeerSettings
{
    /// <summary>The initial flow-control window (RFC 9113, §6.9.2).</summary>
    public const int WindowBytesInitial = 65_535;

    private const int EntryBytes = 6;

    public PeerSettings()
    {
    }

    public int HeaderTableBytes = HpackDecoder.TableBytesDefault;
    public bool HasReducedHeaderTable;
    public long StreamsMax = uint.MaxValue;
    public long StreamWindowBytes = WindowBytesInitial;
    public int FrameBytesMax = FrameReader.FrameBytesMax;

    public void Apply(ReadOnlySpan<byte> payload)
    {
        if (payload.Length % EntryBytes != 0)
        {
            throw new Http2ProtocolException("a SETTINGS frame that ends inside a setting", Http2Error.FrameSize);
        }
        for (; !payload.IsEmpty; payload = payload[EntryBytes..])
        {
            var value = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
            switch (BinaryPrimitives.ReadUInt16BigEndian(payload))
            {
                case SettingId.HeaderTableSize:
                    HeaderTableBytes = (int)Math.Min(value, int.MaxValue);
                    HasReducedHeaderTable |= value < HpackDecoder.TableBytesDefault;
                    break;
                case SettingId.MaxConcurrentStreams:
                    StreamsMax = value;
                    break;
                case SettingId.InitialWindowSize when value <= int.MaxValue:
                    StreamWindowBytes = value;
                    break;
                case SettingId.MaxFrameSize when value is >= FrameReader.FrameBytesMax and <= FrameHeader.LengthMax:
                    FrameBytesMax = (int)value;
                    break;
                case SettingId.InitialWindowSize:
                    throw new Http2ProtocolException("a window setting that is out of range", Http2Error.FlowControl);
                case SettingId.MaxFrameSize:
                    throw new Http2ProtocolException("a setting that is out of range");
                default:
                    break;
            }
        }
    }
}
