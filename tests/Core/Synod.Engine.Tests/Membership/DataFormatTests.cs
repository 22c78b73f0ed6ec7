namespace Synod.Engine.Tests.Membership;

/// <summary>A node has asked for a later data format while its disk was full.</summary>
public sealed class DataFormatTests
{
    private readonly WholeNode _node = new();

    public DataFormatTests()
    {
        _node.Begin();
        _node.IdentityDisk.IsFull = true;
        _node.Node.Membership.RequestFormat(9);
        _node.Turn();
    }

    [Fact]
    public void The_format_follows_after_a_pause_when_there_is_space()
    {
        _node.IdentityDisk.IsFull = false;
        _node.Turn();
        Assert.Equal(8, _node.Directory.Record!.Format);

        _node.RunUntil("the format is durable", () => _node.Directory.Record!.Format == 9);
        Assert.Empty(_node.Observer.Faults);
    }
}
