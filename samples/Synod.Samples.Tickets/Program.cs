// A ticket shop in two versions. See the folders First and Second, and docs/dotnet/tables.md.
//
//     dotnet run --project samples/Synod.Samples.Tickets --urls http://127.0.0.1:5101
//     curl -N http://127.0.0.1:5101/shows/hamlet/live
//     curl -X POST 'http://127.0.0.1:5101/shows/hamlet/A1/hold?customer=ann'
//     curl -X POST 'http://127.0.0.1:5101/shows/hamlet/A1/buy?customer=ann&payment=p1'
//     curl http://127.0.0.1:5101/customers/ann
//
// Then restart with "--Version 2", also only a part of the instances; see docs/start/a-first-application.md.
// The console is at http://127.0.0.1:5101/synod/#tables. This program also works trimmed, and with Native AOT.
// Add "--Synod:ClientUrl http://127.0.0.1:2379 --Synod:AllowDataAccess true" for "synod rows" and "synod backup".
var builder = WebApplication.CreateSlimBuilder(args);
if (builder.Environment.IsDevelopment())
{
    // Every user of the console may edit rows. In production: policy.RequireRole("support").
    builder.Services.AddAuthorizationBuilder().AddPolicy("repair", policy => policy.RequireAssertion(_ => true));
    builder.Configuration["Synod:RowEditPolicy"] = "repair";
    builder.Configuration["Synod:AllowDataAccess"] ??= "true";
    builder.Configuration["Synod:AllowRowEdits"] ??= "true";
}
WebApplication app;
if (builder.Configuration["Version"] == "2")
{
    app = Synod.Samples.Tickets.Second.Routes.Build(builder);
}
else
{
    app = Synod.Samples.Tickets.First.Routes.Build(builder);
}
app.MapHealthChecks("/health");
if (app.Environment.IsDevelopment())
{
    app.MapSynodConsole().AllowAnonymous(); // In production: RequireAuthorization("administrators").
}
app.Run();
