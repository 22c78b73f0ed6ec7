using Synod.Api.Console.Data;
using Synod.Server.CommandLine;

namespace Synod.Server.RowTools;

/// <summary><c>STATE/TABLE</c> on the command line. An empty part stands for all.</summary>
internal sealed record TableName(string State, string Table)
{
    public string Query => $"state={Uri.EscapeDataString(State)}&table={Uri.EscapeDataString(Table)}";

    public static TableName ParseSelection(string? text) =>
        text?.Split('/', 2) is [var state, .. var rest] ? new(state, rest.FirstOrDefault() ?? "") : new("", "");

    public static TableName Parse(string text) => ParseSelection(text) is { State: not "", Table: not "" } name
        ? name
        : throw new UserErrorException([$"write {text} as STATE/TABLE; synod rows tables lists these names"]);

    public bool Includes(TableRow table) =>
        (State.Length == 0 || State == table.State) && (Table.Length == 0 || Table == table.Name);
}
