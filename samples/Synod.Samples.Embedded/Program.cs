// page: first-application
using Synod.Client;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSynodMember(); // The settings are in the section "Synod" of the configuration.
builder.Services.AddLeaderElected<Cleanup>("cleanup");
var app = builder.Build();

app.MapPost("/orders/{id}/ship", async (int id, ILocks locks, IKeys keys, CancellationToken ct) =>
{
    await using var held = await locks.AcquireAsync($"locks/orders/{id}", ct);
    await Task.Delay(TimeSpan.FromSeconds(2), held.Lost); // Your work. It stops if the lock is lost.
    await keys.CommitAsync(new KeyTransaction().IfHeld(held).Put($"orders/{id}", "shipped"), ct);
    return $"Shipped with fencing token {held.FencingToken}.\n";
});
app.MapGet("/orders/{id}", async (int id, IKeys keys) =>
{
    var order = await keys.GetAsync($"orders/{id}");
    return $"{order?.Value}\n";
});
app.Run();

// Only the elected instance runs this. If it dies, another one takes over.
internal sealed class Cleanup : ILeaderElected
{
    public async Task RunAsync(ILeadership leadership, CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            Console.WriteLine($"Cleaning up with fencing token {leadership.FencingToken}.");
            await Task.Delay(TimeSpan.FromSeconds(5), stoppingToken);
        }
    }
}
// end of page
