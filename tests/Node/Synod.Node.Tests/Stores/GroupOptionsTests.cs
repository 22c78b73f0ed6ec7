using Synod.Hosting;
using Synod.Node.Stores.Groups;

namespace Synod.Node.Tests.Stores;

public sealed class GroupOptionsTests
{
    [Fact]
    public void A_limit_without_room_for_a_command_is_refused()
    {
        var group = new GroupOptions { Number = 1, Name = "a", Create = static _ => throw new NotSupportedException() };
        GroupOptions.Validate([group]);
        var error = Assert.Throws<NodeStartException>(
            () => GroupOptions.Validate([group with { OutstandingBytesMax = 0 }]));
        Assert.Contains("OutstandingBytesMax", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Impossible_settings_for_snapshots_are_refused_with_the_name_of_the_group()
    {
        var group = new GroupOptions { Number = 1, Name = "a", Create = static _ => throw new NotSupportedException() };
        var error = Assert.Throws<NodeStartException>(
            () => GroupOptions.Validate([group with { Snapshots = new() { PieceBytes = 16 << 20 } }]));
        Assert.Contains("group a: PieceBytes", error.Message, StringComparison.Ordinal);
    }
}
