namespace Synod.Hosting.Tests;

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
}
