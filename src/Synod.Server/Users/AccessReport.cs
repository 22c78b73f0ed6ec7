using System.Text.Json.Nodes;
using Synod.Server.Actions;

namespace Synod.Server.Users;

/// <summary>Prints users and roles: one line for each fact, or one line of JSON for each of them.</summary>
internal sealed class AccessReport(TextWriter output, TextWriter error, bool isJson)
{
    private bool _hasPrinted;

    public static JsonArray ListOf(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);

    public void Note(string text) => error.WriteLine($"synod: {text}");

    public void Print(JsonObject facts)
    {
        if (isJson)
        {
            output.WriteLine(JsonText.Write(json =>
            {
                foreach (var (name, value) in facts)
                {
                    json.WritePropertyName(name);
                    value!.WriteTo(json);
                }
            }));
            return;
        }
        if (_hasPrinted)
        {
            output.WriteLine();
        }
        _hasPrinted = true;
        foreach (var line in Columns.Align([.. facts.Select(static fact => new[] { fact.Key, TextOf(fact.Value!) })]))
        {
            output.WriteLine(line);
        }
    }

    private static string TextOf(JsonNode value) => value is JsonArray list
        ? string.Join(", ", list.Select(static each => each!.ToString()).DefaultIfEmpty("none"))
        : value.ToString();
}
