using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Writes to the instances of a <see cref="Platform"/>, and checks what they have.</summary>
internal static class PlatformChecks
{
    public static async Task<List<string>> VotersAsync(SynodNode node) =>
        [.. (await node.Members.ListAsync()).Where(member => member.IsVoter).Select(member => member.Name).Order()];

    public static async Task WriteAsync(SynodNode node)
    {
        (await node.Keys.PutAsync($"key/{Guid.NewGuid()}", "value")).EnsureDone();
        (await node.StateMachine<Counter>("counter").ExecuteAsync(Counter.Add(1))).EnsureDone();
    }

    public static async Task AssertWritesAsync(Platform platform, int count)
    {
        foreach (var node in platform.Running)
        {
            Assert.Equal(count + 1, (await node.Keys.ListAsync(KeyRange.Prefix("key/"))).Revision);
            Assert.Equal(count, await node.StateMachine<Counter>("counter").ReadAsync(counter => counter.Total));
        }
    }
}
