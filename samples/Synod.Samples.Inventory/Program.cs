// An inventory that the instances of a web application replicate. See Inventory.cs and docs/dotnet/typed-state.md.
//
//     dotnet run --project samples/Synod.Samples.Inventory --urls http://127.0.0.1:5101
//     curl -X POST 'http://127.0.0.1:5101/stock/pen?count=5&delivery=d1'
//     curl -X PUT 'http://127.0.0.1:5101/orders/o1?item=pen&count=2'
//
// The console is at http://127.0.0.1:5101/synod/. This program also works trimmed, and with Native AOT.
using System.Text.Json.Serialization;
using Synod;

var builder = WebApplication.CreateSlimBuilder(args);
builder.Services.AddSynodMember().AddStateMachine<Inventory>("inventory");
builder.Configuration.AddSynod();
builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolverChain.Add(AnswerJson.Default));
var app = builder.Build();

// With its request id, a delivery counts once, however often the client sends it.
app.MapPost("/stock/{item}", (string item, ushort count, string delivery, Replicated<Inventory> inventory) =>
    inventory.ExecuteAsync(new Restock(item, count), requestId: delivery));
app.MapGet("/stock/{item}", (string item, Replicated<Inventory> inventory) =>
    inventory.ReadAsync(state => state.Stock.GetValueOrDefault(item)));
app.MapPut("/orders/{order}", (string order, string item, ushort count, Replicated<Inventory> inventory) =>
    inventory.ExecuteAsync(new Reserve(order, item, count)));
app.MapDelete("/orders/{order}", (string order, Replicated<Inventory> inventory) =>
    inventory.ExecuteAsync(new Cancel(order)));
app.MapGet("/greeting", (IConfiguration configuration) => configuration["Greeting"] ?? "");
app.MapHealthChecks("/health");
if (app.Environment.IsDevelopment())
{
    app.MapSynodConsole().AllowAnonymous(); // In production: RequireAuthorization("administrators").
}
app.Run();

[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(bool))]
internal sealed partial class AnswerJson : JsonSerializerContext;
