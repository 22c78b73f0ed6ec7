using System.Text;

namespace Synod.Paxos.Tests;

public sealed class Fnv1aTests
{
    [Theory]
    [InlineData("", 0xCBF29CE484222325)]
    [InlineData("a", 0xAF63DC4C8601EC8C)]
    [InlineData("foobar", 0x85944171F73967E8)]
    public void Published_hashes_are_met_in_one_or_two_parts(string text, ulong hash)
    {
        var bytes = Encoding.ASCII.GetBytes(text);
        for (var cut = 0; cut <= bytes.Length; cut++)
        {
            Assert.Equal(hash, Fnv1a.Of(bytes.AsSpan(cut), Fnv1a.Of(bytes.AsSpan(0, cut))));
        }
    }
}
