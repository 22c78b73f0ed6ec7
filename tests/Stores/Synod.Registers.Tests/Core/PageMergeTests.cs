using Synod.Paxos;
using Synod.Registers.Scans;

namespace Synod.Registers.Tests.Core;

public sealed class PageMergeTests
{
    /// <summary>A change of members does not write a value again that a quorum of the new members holds.</summary>
    [Theory]
    [InlineData(new[] { 7, 5, 5 }, 0b001)]
    [InlineData(new[] { 5, 7, 7 }, 0b110)]
    [InlineData(new[] { 7, 0, 7 }, 0b101)]
    public void Only_the_acceptors_with_the_newest_value_count_as_its_holders(int[] rounds, uint places)
    {
        var key = "key"u8.ToArray();
        var pages = Array.ConvertAll(rounds, round => new ScanPage(
            round == 0 ? [] : [new ScanEntry(key, new Ballot((ulong)round, new NodeId(1), 1), true)], IsLast: true));

        var newest = ScanExchange.TakeNewest(pages, new int[pages.Length], key, out var holders);

        Assert.Equal((7UL, new MemberSet(places)), (newest.Accepted.Round, holders));
    }
}
