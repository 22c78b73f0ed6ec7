using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Synod.Hosting.Product;

namespace Synod.Hosting.Http;

/// <summary><c>/version</c>: the protocol versions that clients check, and the version of Synod.</summary>
internal sealed class VersionPage(IReadOnlyList<IHttpApi> apis) : PlainPage
{
    /// <inheritdoc/>
    public override Task ServeAsync(HttpContext http) => Write(http, StatusCodes.Status200OK, Json, TextOf(apis));

    private static string TextOf(IReadOnlyList<IHttpApi> apis)
    {
        var text = new ArrayBufferWriter<byte>();
        // Versions contain a plus sign, which the default encoder would escape.
        var options = new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
        using (var json = new Utf8JsonWriter(text, options))
        {
            json.WriteStartObject();
            foreach (var (name, version) in apis.SelectMany(api => api.Versions))
            {
                json.WriteString(name, version);
            }
            json.WriteString("synod", ProductVersion.Text);
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
