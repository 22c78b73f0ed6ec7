using System.Text.Json;
using Synod.Paxos;
using Synod.Paxos.Drivers;

// page: map-machine
internal sealed class Map : IStateMachine
{
    private Dictionary<string, string> _entries = [];

    public string Get(string key) => _entries.GetValueOrDefault(key, "");

    public Value Apply(Value command) => Value.FromText(command.ToString().Split(' ', 3) switch
    {
        ["set", var key, var text] => _entries[key] = text,
        ["append", var key, var text] => _entries[key] = Get(key) + text,
        _ => "unknown command; try: set KEY TEXT, append KEY TEXT, get KEY",
    });

    public Value Save() =>
        new(JsonSerializer.SerializeToUtf8Bytes(new SortedList<string, string>(_entries, StringComparer.Ordinal)));

    public void Restore(Value state) => _entries = JsonSerializer.Deserialize<Dictionary<string, string>>(state.Span)!;
}
// end of page
