using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Synod.Contracts.Typed;

namespace Synod.Samples.Tickets.First;

internal static class Routes
{
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        builder.Services.AddSynodMember().AddStateMachine<BoxOffice>("tickets");
        builder.Services.ConfigureHttpJsonOptions(
            json => json.SerializerOptions.TypeInfoResolverChain.Add(TicketJson.Default));
        var app = builder.Build();
        var office = app.Services.GetRequiredService<Replicated<BoxOffice>>();

        app.MapPost("/shows/{show}/{seat}/hold", (string show, string seat, string customer) =>
            office.ExecuteAsync(new Hold($"{show}/{seat}", customer)));
        // With its request id, a payment counts once, however often the provider reports it.
        app.MapPost("/shows/{show}/{seat}/buy", async (string show, string seat, string customer, string payment) =>
        {
            try
            {
                var sold = await office.ExecuteAsync(new Buy($"{show}/{seat}", customer), requestId: payment);
                return sold is not null
                    ? Results.Text(sold.Code)
                    : Results.Text("Hold the seat first.", statusCode: StatusCodes.Status409Conflict);
            }
            catch (RequestAlreadyDoneException)
            {
                return Results.Text("The payment is booked already.");
            }
            catch (RequestIdReusedException)
            {
                return Results.Text("The payment is for another seat.", statusCode: StatusCodes.Status409Conflict);
            }
        });
        app.MapGet("/customers/{customer}", (string customer) =>
            office.ReadAsync(state => state.ByCustomer.Find(customer).Keys.ToArray()));
        // The door admits guests also while this instance is cut off.
        app.MapGet("/codes/{code}", (string code) =>
            office.ReadLocalAsync(state => state.ByCode.Find(code).Keys.ToArray()));
        // The taken seats, and then each change. A browser connects again by itself.
        app.MapGet("/shows/{show}/live", (string show, CancellationToken ended) =>
        {
            var watch = office.WatchAsync(state => state.Seats.WithPrefix($"{show}/"), ended);
            var lines = watch.Select(changes => string.Join(", ", changes.Select(Describe)));
            return TypedResults.ServerSentEvents(lines);
        });
        return app;
    }

    private static string Describe(RowChange<Seat> change) => change.New switch
    {
        null => $"{change.Key} free",
        { Code: null } => $"{change.Key} held",
        _ => $"{change.Key} sold",
    };
}
