using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Contracts.Tests.Typed;

public sealed partial class ClockDefaultTests
{
    [Fact]
    public void A_command_may_change_as_many_old_rows_as_fit_into_a_transaction()
    {
        var old = new TestState<Notes<Note>>();
        List<string> keys = ["a", "b", "c"];
        Step.Run(old, state => keys.ForEach(key => state.All[key] = new(new('x', 100_000))));
        var next = old.StartBeside<Notes<DatedNote>>();

        Step.Run(next, state => keys.ForEach(key => state.All[key].Year = 1999));

        Assert.Equal([1999, 1999, 1999], next.State.All.Values.Select(static note => note.Year));
    }

    private sealed class Notes<T>() : TypedStateMachine(NoteJson.Default)
        where T : notnull
    {
        public Table<T> All => Table<T>("notes");
    }

    private sealed record Note(string Text);

    private sealed record DatedNote(string Text)
    {
        public int Year { get; set; } = DateTime.UtcNow.Year;
    }

    [JsonSerializable(typeof(Step)), JsonSerializable(typeof(Note)), JsonSerializable(typeof(DatedNote))]
    private sealed partial class NoteJson : JsonSerializerContext;
}
