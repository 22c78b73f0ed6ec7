using Microsoft.Extensions.Diagnostics.HealthChecks;
using Synod.Client;
using Synod.DependencyInjection;

namespace Synod.Embedding.Tests;

/// <summary>Instances with discovery that restart with their disks.</summary>
public sealed class RollingRestartTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Category", "System")]
    public async Task A_rolling_restart_that_adds_a_state_machine_is_not_held_up_by_the_health_check()
    {
        await using var platform = new Platform(output);
        var context = new HealthCheckContext { Registration = new("synod", _ => null!, null, null) };
        foreach (var old in await platform.StartReadyAsync(3))
        {
            await platform.StopAsync(old);
            var check = new NodeHealthCheck(await platform.StartAsync(options =>
            {
                (options.DataDirectory, options.ListenUrl) = (old.Options.DataDirectory, old.Options.ListenUrl);
                options.AddStateMachine<Counter>("new");
            }));
            await Waiting.UntilAsync(
                async () => (await check.CheckHealthAsync(context)).Status != HealthStatus.Unhealthy);
        }
        await Platform.ReadyAsync(platform.Running);
        (await platform.Running[0].StateMachine<Counter>("new").ExecuteAsync(Counter.Add(1))).EnsureDone();
    }
}
