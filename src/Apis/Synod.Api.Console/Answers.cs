using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Synod.Api.Console.Data;
using Synod.Api.Console.Status;
using Synod.Hosting;
using Synod.Hosting.Http;

namespace Synod.Api.Console;

/// <summary>Writes the responses of the console.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(NodeReport))]
[JsonSerializable(typeof(RegisterPage))]
[JsonSerializable(typeof(BucketPage))]
[JsonSerializable(typeof(ObjectContent))]
[JsonSerializable(typeof(RowPage))]
[JsonSerializable(typeof(UserPage))]
[JsonSerializable(typeof(Problem))]
internal sealed partial class Answers : JsonSerializerContext
{
    public static string TextOf<T>(T value) => JsonSerializer.Serialize(value, typeof(T), Default);

    public static Task Json<T>(HttpContext http, T value) =>
        PlainPage.Write(http, StatusCodes.Status200OK, PlainPage.Json, TextOf(value));

    public static Task Error(HttpContext http, int status, string message) =>
        PlainPage.Write(http, status, PlainPage.Json, TextOf(new Problem(message)));

    public static Task Page(HttpContext http, StorePage page) => page is StorePage.Error error
        ? Error(http, error.Status, error.Message)
        : PlainPage.Write(http, StatusCodes.Status200OK, PlainPage.Json, ((StorePage.Content)page).Json);

    public static Task Redirect(HttpContext http, string location)
    {
        http.Response.Redirect(location);
        return Task.CompletedTask;
    }
}

internal sealed record Problem(string Message);
