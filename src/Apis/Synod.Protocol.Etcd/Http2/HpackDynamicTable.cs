namespace Synod.Protocol.Etcd.Http2;

/// <summary>HPACK's dynamic table: a queue with a limit in bytes (RFC 7541, §2.3.2 and §4).</summary>
internal sealed class HpackDynamicTable(int bytesLimit)
{
    // A ring buffer that doubles when it is full. The newest entry is at _head - 1.
    private HeaderField[] _ring = new HeaderField[16];
    private int _head;

    /// <summary>The limit that this side announced. The peer may choose a smaller size.</summary>
    public int BytesLimit { get; } = bytesLimit;

    /// <summary>The size that the peer chose.</summary>
    public int BytesMax { get; private set; } = bytesLimit;

    public int Bytes { get; private set; }

    public int Count { get; private set; }

    /// <summary>The entry that was added <paramref name="age"/> entries ago; 0 is the newest.</summary>
    public HeaderField Get(int age) => _ring[(_head - 1 - age) & (_ring.Length - 1)];

    public void Resize(int bytesMax)
    {
        if (bytesMax > BytesLimit)
        {
            throw new Http2ProtocolException(
                $"a header table of {bytesMax} bytes; at most {BytesLimit} were announced");
        }
        BytesMax = bytesMax;
        Evict(bytesMax);
    }

    public void Add(HeaderField field)
    {
        // An entry that is larger than the table empties it. That is not an error (§4.4).
        if (field.TableBytes > BytesMax)
        {
            Evict(0);
            return;
        }
        Evict(BytesMax - field.TableBytes);
        if (Count == _ring.Length)
        {
            Grow();
        }
        _ring[_head] = field;
        _head = (_head + 1) & (_ring.Length - 1);
        Count++;
        Bytes += field.TableBytes;
    }

    private void Evict(int bytesMax)
    {
        while (Bytes > bytesMax)
        {
            Bytes -= Get(Count - 1).TableBytes;
            _ring[(_head - Count) & (_ring.Length - 1)] = null!; // Otherwise the ring would keep large old fields.
            Count--;
        }
    }

    private void Grow()
    {
        var larger = new HeaderField[_ring.Length * 2];
        for (var age = 0; age < Count; age++)
        {
            larger[Count - 1 - age] = Get(age);
        }
        _head = Count;
        _ring = larger;
    }
}
