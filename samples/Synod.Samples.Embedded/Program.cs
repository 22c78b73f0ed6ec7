// page: embedding
using Synod.Client;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSynodMember(); // The settings are in the section "Synod" of the configuration.
var app = builder.Build();

app.MapPut("/greeting/{text}", async (string text, IKeys keys, CancellationToken ct) =>
    (await keys.PutAsync("greeting", text, ct)).EnsureDone().Revision);
app.MapGet("/greeting", async (IKeys keys, CancellationToken ct) => $"{(await keys.GetAsync("greeting", ct))?.Value}");
app.MapPost("/orders/{id}/ship", async (string id, ILocks locks, CancellationToken ct) =>
{
    await using var held = await locks.AcquireAsync($"locks/orders/{id}", ct);
    return $"Only this instance ships order {id} now. Its fencing token is {held.FencingToken}.";
});
app.Run();
// end of page
