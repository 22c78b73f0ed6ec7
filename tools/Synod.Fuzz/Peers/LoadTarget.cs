using Synod.Hosting.Load;

namespace Synod.Fuzz.Peers;

/// <summary>The inquiry for the recent requests of a member, its answer, and the names in a report.</summary>
internal sealed class LoadTarget : FuzzTarget
{
    public override string Name => "load";

    public override string[] Assemblies => ["Synod.Hosting"];

    public override IEnumerable<string> Words => [@"\x41", @"\x"];

    public override IEnumerable<byte[]> Seeds() =>
    [
        LoadMessages.Write(new LoadQuestion(Cluster: 7, Member: 2, Seconds: 60, "shop")),
        LoadMessages.Write([new LoadRow("shop", "redis", 3, 40, 50), new LoadRow(null, "s3", 1, 0, 9)]),
    ];

    protected override bool Run(byte[] input)
    {
        Require(NameText.BytesOf(NameText.Of(input)).SequenceEqual(input), "a name has changed");
        if (LoadMessages.ReadQuestion(input) is { } question)
        {
            Require(LoadMessages.ReadQuestion(LoadMessages.Write(question)) == question, "a question has changed");
            return true;
        }
        if (LoadMessages.ReadRows(input) is not { } rows)
        {
            return false;
        }
        Require(LoadMessages.Sum(rows).Count() <= rows.Count, "a sum has more rows than its input");
        return true;
    }
}
