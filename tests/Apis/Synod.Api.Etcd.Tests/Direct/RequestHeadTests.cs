using Synod.Api.Etcd.Direct;
using Synod.Protocol.Etcd.Http2;
using static Synod.Api.Etcd.Tests.Direct.RequestFrames;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>A header block that repeats the previous one is not always decoded again.</summary>
public sealed class RequestHeadTests
{
    private const byte IndexedPath = 0x44;
    private const byte SecondLatestField = 0x80 | (HpackStaticTable.Count + 2);

    private readonly RequestHead _head = new();

    [Fact]
    public void The_same_bytes_name_another_field_after_the_table_has_changed()
    {
        foreach (var name in "ab"u8)
        {
            _head.Decode([IndexedPath, 1, name]);
            _head.Decode(LatestField(1));
            _head.Decode(LatestField(1));
            Assert.Equal([name], _head.Path);
        }
    }

    [Fact]
    public void A_repeated_block_adds_its_field_to_the_table_again()
    {
        _head.Decode([IndexedPath, 1, (byte)'a']);
        _head.Decode([IndexedPath, 1, (byte)'b']);
        _head.Decode([IndexedPath, 1, (byte)'b']);
        _head.Decode([SecondLatestField]);
        Assert.Equal("b"u8, _head.Path);
    }

    [Fact]
    public void A_repeated_block_has_its_fields_after_the_memory_was_released()
    {
        _head.Decode([IndexedPath, 1, (byte)'a']);
        _head.Decode(LatestField(1));
        _head.Release();
        _head.Decode(LatestField(1));
        Assert.Equal("a"u8, _head.Path);
    }

    [Fact]
    public void An_empty_block_has_no_fields()
    {
        _head.Decode([IndexedPath, 1, (byte)'a']);
        _head.Decode([]);
        Assert.True(_head.Path.IsEmpty);
    }
}
