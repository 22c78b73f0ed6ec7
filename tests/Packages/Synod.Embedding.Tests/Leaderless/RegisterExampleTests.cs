using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Synod.Client;

namespace Synod.Embedding.Tests.Leaderless;

[Trait("Category", "Slow")]
public sealed class RegisterExampleTests
{
    [Fact]
    public async Task The_examples_of_the_manual_work()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        // page: add-registers
        builder.Services.AddSynodMember().AddRegisters();
        // end of page
        builder.Services.UseSynodTestCluster().Configure<SynodNodeOptions>(RegisterCluster.Patiently);
        using var application = builder.Build();
        await application.StartAsync();
        var registers = application.Services.GetRequiredService<IRegisters>();

        // page: register-values
        await registers.PutAsync("sessions/ann", "guest", timeToLive: TimeSpan.FromMinutes(20));
        var session = await registers.GetAsync("sessions/ann");
        var result = await registers.CompareAndSetAsync(
            "sessions/ann", session!.Version, "customer", timeToLive: TimeSpan.FromMinutes(20));
        // end of page
        // page: register-update
        var visits = await registers.UpdateAsync("visits", count => count + 1, CounterJson.Default.Int64);
        // end of page
        // page: register-lock
        await using var held = await registers.Locks.AcquireAsync("locks/report");
        await WriteReportAsync(held.FencingToken, held.Lost);
        // end of page

        Assert.IsType<Done>(result);
        Assert.Equal(1, visits);
        await application.StopAsync();
    }

    private static Task WriteReportAsync(long token, CancellationToken lost)
    {
        Assert.True(token > 0 && !lost.IsCancellationRequested);
        return Task.CompletedTask;
    }
}
