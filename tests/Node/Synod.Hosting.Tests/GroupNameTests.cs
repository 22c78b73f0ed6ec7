using Synod.Node.Stores.Groups;

namespace Synod.Hosting.Tests;

/// <summary>The name of a group is that of its directory. These tests also run on other systems.</summary>
public sealed class GroupNameTests
{
    [Fact]
    public void Names_that_differ_only_in_their_case_are_refused_except_on_Linux()
    {
        var group = new GroupOptions { Number = 1, Name = "a", Create = static _ => throw new NotSupportedException() };
        var refusal = Record.Exception(() => GroupOptions.Validate([group, group with { Number = 2, Name = "A" }]));
        Assert.Equal(OperatingSystem.IsLinux() ? null : typeof(NodeStartException), refusal?.GetType());
    }
}
