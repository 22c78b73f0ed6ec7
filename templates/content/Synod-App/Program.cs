using AppNamespace;
using Synod;
using Synod.Client;

var builder = WebApplication.CreateBuilder(args);

// The settings are in the section "Synod" of the configuration. The cluster stores these names, so never change them.
builder.Services.AddSynodMember().AddStateMachine<OrderState>("orders");
builder.Services.AddLeaderElected<ReportJob>("report");
builder.Services.AddScheduled<NightlyJob>("nightly", "0 3 * * *"); // At 03:00 UTC.
builder.Services.AddSingleton<ShippingService>();
builder.Services.AddSingleton<ICarrier, LoggingCarrier>();
builder.Services.AddProblemDetails();

var app = builder.Build();

// A request fails without a majority, or when its lock is lost. The client can safely repeat each of these routes.
app.UseExceptionHandler(new ExceptionHandlerOptions
{
    StatusCodeSelector = error => error switch
    {
        SynodException or OperationCanceledException => StatusCodes.Status503ServiceUnavailable,
        BadHttpRequestException bad => bad.StatusCode,
        _ => StatusCodes.Status500InternalServerError,
    },
});

app.MapPut("/orders/{id}", async (string id, string item, Replicated<OrderState> orders, CancellationToken ct) =>
{
    var order = await orders.ExecuteAsync(new PlaceOrder(id, item), ct);
    return order.Item == item ? Results.Ok(order) : Results.Conflict(order);
});
app.MapGet("/orders/{id}", async (string id, Replicated<OrderState> orders, CancellationToken ct) =>
    Found(await orders.ReadAsync(state => state.Orders.GetValueOrDefault(id), ct)));
app.MapPost("/orders/{id}/ship", async (string id, ShippingService shipping, CancellationToken ct) =>
    Found(await shipping.ShipAsync(id, ct)));
app.MapGet("/report", async (IKeys keys, CancellationToken ct) =>
{
    var report = await keys.GetAsync(ReportJob.Key, ct);
    return report?.Value.ToString() ?? "There is no report yet.";
});
app.MapHealthChecks("/health");
if (app.Environment.IsDevelopment())
{
    app.MapSynodConsole().AllowAnonymous(); // In production, use RequireAuthorization("administrators").
    app.MapGet("/", () => Results.Redirect("/synod/"));
}
app.Run();

static IResult Found(OrderRow? order) => order is null ? Results.NotFound() : Results.Ok(order);
