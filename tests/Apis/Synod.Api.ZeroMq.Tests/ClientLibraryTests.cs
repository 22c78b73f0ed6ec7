using Synod.Client.ZeroMq;

namespace Synod.Api.ZeroMq.Tests;

/// <summary>The .NET client.</summary>
public sealed class ClientLibraryTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    /// <summary>The cluster closes sessions that were not used for long, if it needs room for others.</summary>
    [Fact]
    public async Task A_client_whose_session_was_closed_gets_a_new_one()
    {
        await using var client = server.Client();
        await client.PutAsync("session", "a");
        await client.CallAsync("close", []);
        await client.PutAsync("session", "b");
        Assert.Equal("b", (await client.GetAsync("session"))!.Value.ToString());
    }

    [Fact]
    public async Task A_lock_is_lost_if_its_client_is_disposed()
    {
        var client = server.Client();
        await using var held = await ZeroMqLock.AcquireAsync(client, "abandoned", secondsToLive: 2);
        await client.DisposeAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Task.Delay(Timeout.Infinite, held.Lost).WaitAsync(RawClient.Patience));
    }

    [Theory]
    [InlineData("1")]
    [InlineData("2")]
    [InlineData("shared")]
    public async Task A_lock_is_lost_if_its_key_is_deleted(string mode)
    {
        await using var client = server.Client();
        await using var held = await ZeroMqLock.AcquireAsync(client, $"deleted-{mode}", secondsToLive: 600, mode);
        await client.DeleteAsync(Assert.Single((await client.ListAsync($"deleted-{mode}/")).Keys).Key);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Task.Delay(Timeout.Infinite, held.Lost).WaitAsync(RawClient.Patience));
    }

    [Fact]
    public async Task A_lock_can_be_released_twice()
    {
        await using var client = server.Client();
        var held = await ZeroMqLock.AcquireAsync(client, "twice");
        await held.DisposeAsync();
        await held.DisposeAsync();
        Assert.False(held.Lost.IsCancellationRequested);
        await using var next = await ZeroMqLock.AcquireAsync(client, "twice");
    }
}
