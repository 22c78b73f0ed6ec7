using System.Globalization;
using Microsoft.AspNetCore.Http;
using Synod.Node.Checkup;

namespace Synod.Hosting.Http;

/// <summary><c>/time</c>: the clocks of the members, from which a client takes the time of its schedules.</summary>
internal sealed class TimePage(TimeOfDay time) : PlainPage
{
    public const string Path = "/time";

    /// <inheritdoc/>
    public override Task ServeAsync(HttpContext http)
    {
        http.Response.Headers.CacheControl = "no-store";
        if (time.ReadClocks() is not { } clocks)
        {
            return Write(
                http, StatusCodes.Status503ServiceUnavailable, Text,
                "This member does not know the clocks of a majority.\n");
        }
        var list = string.Join(',', clocks.Select(static clock => clock.ToString(CultureInfo.InvariantCulture)));
        return Write(http, StatusCodes.Status200OK, Json, $$"""{"clocks":[{{list}}]}""");
    }
}
