using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Tests;

public sealed class PooledBufferTests
{
    /// <summary>The pool throws if it gets an array of a length that it does not use.</summary>
    [Theory]
    [InlineData(0, 56, 56)]
    [InlineData(0, 57, 512)]
    [InlineData(10, 20, 512)]
    public void A_buffer_that_expects_few_bytes_keeps_its_content_and_returns_only_pooled_arrays(
        int bytesBefore, int bytes, int capacity)
    {
        var content = Enumerable.Range(1, bytes).Select(static number => (byte)number).ToArray();
        var buffer = new PooledBuffer();
        buffer.Append(content.AsSpan(0, bytesBefore));
        buffer.ExpectFewBytes();
        Array.ForEach(content[bytesBefore..], next => buffer.Append([next]));
        Assert.Equal(content, buffer.Written.ToArray());
        Assert.Equal(capacity, buffer.UncountedBytes);
        buffer.Return();
        Assert.Equal(0, buffer.UncountedBytes);
    }
}
