using System.Buffers.Binary;
using Synod.Contracts.Messages;

namespace Synod.Storage.Bolt;

/// <summary>Collects the elements of one leaf until they fill a page.</summary>
internal sealed class LeafBuilder(bool isMeasuring)
{
    private readonly record struct Element(uint Flags, int KeyBytes, int ValueBytes);

    private readonly List<Element> _elements = [];
    private readonly ByteWriter _data = new();
    private long _dataBytes;

    public int Count => _elements.Count;

    /// <summary>The key of the first element, which the branch above repeats.</summary>
    public byte[] FirstKey { get; private set; } = [];

    /// <summary>The size of the page with its header.</summary>
    public long Bytes => BoltFormat.PageHeaderBytes + (long)Count * BoltFormat.ElementBytes + _dataBytes;

    /// <summary>Whether another element fits into the page.</summary>
    public bool HasRoomFor(int dataBytes) =>
        Count < BoltFormat.ElementsPerPageMax && Bytes + BoltFormat.ElementBytes + dataBytes <= BoltFormat.PageBytes;

    /// <summary>Adds an element.</summary>
    /// <returns>The memory for the value; empty if the writer only measures.</returns>
    public Span<byte> Add(uint flags, ReadOnlySpan<byte> key, int valueBytes)
    {
        if (Count == 0)
        {
            FirstKey = key.ToArray();
        }
        _elements.Add(new Element(flags, key.Length, valueBytes));
        _dataBytes += key.Length + valueBytes;
        if (isMeasuring)
        {
            return default;
        }
        key.CopyTo(_data.Take(key.Length));
        return _data.Take(valueBytes);
    }

    /// <summary>Writes the elements, without the page header, and starts a new leaf.</summary>
    /// <param name="into">Empty if the writer only measures.</param>
    public void MoveTo(Span<byte> into)
    {
        if (!isMeasuring)
        {
            var at = _elements.Count * BoltFormat.ElementBytes;
            _data.Span.CopyTo(into[at..]);
            for (var i = 0; i < _elements.Count; i++)
            {
                var element = _elements[i];
                var start = i * BoltFormat.ElementBytes;
                BinaryPrimitives.WriteUInt32LittleEndian(into[start..], element.Flags);
                BinaryPrimitives.WriteUInt32LittleEndian(into[(start + 4)..], (uint)(at - start)); // Relative to start.
                BinaryPrimitives.WriteUInt32LittleEndian(into[(start + 8)..], (uint)element.KeyBytes);
                BinaryPrimitives.WriteUInt32LittleEndian(into[(start + 12)..], (uint)element.ValueBytes);
                at += element.KeyBytes + element.ValueBytes;
            }
        }
        _elements.Clear();
        _data.Clear();
        _dataBytes = 0;
    }
}
