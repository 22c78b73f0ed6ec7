namespace Synod.Engine.Tests.Membership;

/// <summary>A node has asked for a later data format while its disk was full.</summary>
public sealed class DataFormatTests
{
    private readonly WholeNode _node = new();

    public DataFormatTests()
    {
        _node.Begin();
        _node.IdentityDisk.IsFull = true;
        _node.Node.Membership.RequestFormat7();
        _node.Turn();
    }

    [Fact]
    public void The_format_follows_after_a_pause_when_there_is_space()
    {
        _node.IdentityDisk.IsFull = false;
        _node.Turn();
        Assert.False(_node.Node.Membership.HasPatchFormat);

        _node.RunUntil("the format is durable", () => _node.Node.Membership.HasPatchFormat);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_format_that_a_journal_needs_stops_the_node_only_if_the_disk_is_still_full(bool isFull)
    {
        _node.IdentityDisk.IsFull = isFull;
        _node.Node.Membership.RequireFormat5();
        _node.Turn();

        Assert.Equal(isFull, _node.Observer.Faults.Count > 0);
        Assert.Equal(!isFull, _node.Node.Membership.HasValueFormat);
    }
}
