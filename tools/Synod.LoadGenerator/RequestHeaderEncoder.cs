using System.Text;
using Synod.Protocol.Etcd.Http2;

namespace Synod.LoadGenerator;

/// <summary>
/// Encodes the header blocks of gRPC requests. The first request of a path adds its fields to the server's table, so
/// later blocks consist of a few index bytes, as in real gRPC clients. These blocks are constant and are cached.
/// </summary>
internal sealed class RequestHeaderEncoder
{
    private readonly List<(string Name, string Value)> _inserted = [];
    private readonly Dictionary<string, byte[]> _cached = [];
    private readonly string _authority;
    private readonly bool _indexing;
    private bool _tableSizeSent;

    /// <param name="authority">Host and port.</param>
    /// <param name="peerTableBytes">The table size that the server offers. If it is smaller than the default, the table
    /// is not used.</param>
    public RequestHeaderEncoder(string authority, int peerTableBytes)
    {
        _authority = authority;
        _indexing = peerTableBytes >= HpackDecoder.TableBytesDefault;
    }

    /// <summary>Encodes a POST to the path. The caller must send each returned block once, in order.</summary>
    public byte[] Encode(string path)
    {
        if (_cached.TryGetValue(path, out var known))
        {
            return known;
        }
        var insertedBefore = _inserted.Count;
        var block = new MemoryStream();
        var plain = _indexing || _tableSizeSent;
        if (!plain)
        {
            // The next block must confirm that the server reduced the table (RFC 7541, §4.2).
            block.WriteByte(0x20);
            _tableSizeSent = true;
        }
        block.WriteByte(0x80 | HpackStaticTable.MethodPost);
        block.WriteByte(0x80 | HpackStaticTable.SchemeHttp);
        Field(block, HpackStaticTable.Path, ":path", path);
        Field(block, HpackStaticTable.Authority, ":authority", _authority);
        Field(block, HpackStaticTable.ContentType, "content-type", "application/grpc");
        Field(block, HpackStaticTable.UserAgent, "user-agent", "synod-bench");
        Field(block, 0, "te", "trailers");
        var bytes = block.ToArray();
        if (_inserted.Count != insertedBefore)
        {
            // The new entries have changed all indexes.
            _cached.Clear();
        }
        else if (plain)
        {
            _cached.Add(path, bytes);
        }
        return bytes;
    }

    private void Field(MemoryStream block, int nameIndex, string name, string value)
    {
        var at = _inserted.IndexOf((name, value));
        if (at >= 0)
        {
            WriteInteger(block, 0x80, 7, HpackStaticTable.Count + _inserted.Count - at);
            return;
        }
        WriteInteger(block, _indexing ? (byte)0x40 : (byte)0, _indexing ? 6 : 4, nameIndex);
        if (nameIndex == 0)
        {
            WriteString(block, name);
        }
        WriteString(block, value);
        if (_indexing)
        {
            _inserted.Add((name, value));
        }
    }

    private static void WriteString(MemoryStream block, string text)
    {
        var bytes = Encoding.ASCII.GetBytes(text);
        WriteInteger(block, 0, 7, bytes.Length);
        block.Write(bytes);
    }

    // RFC 7541, §5.1
    private static void WriteInteger(MemoryStream block, byte pattern, int prefixBits, int value)
    {
        var mask = (1 << prefixBits) - 1;
        if (value < mask)
        {
            block.WriteByte((byte)(pattern | value));
            return;
        }
        block.WriteByte((byte)(pattern | mask));
        value -= mask;
        while (value >= 0x80)
        {
            block.WriteByte((byte)(value | 0x80));
            value >>= 7;
        }
        block.WriteByte((byte)value);
    }
}
