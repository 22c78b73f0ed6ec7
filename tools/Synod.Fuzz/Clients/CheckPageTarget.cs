using Synod.Node.Checkup;
using Synod.Server.Actions;

namespace Synod.Fuzz.Clients;

/// <summary>The findings of a member, as <c>synod check</c> and a deployment read them.</summary>
internal sealed class CheckPageTarget : FuzzTarget
{
    public override string Name => "check-page";

    public override string[] Assemblies => ["synod"];

    public override IEnumerable<string> Words => ["null", "\"cut_off\"", "\\ud800", "[]", "{}"];

    public override IEnumerable<byte[]> Seeds() =>
    [
        """{"findings":[]}"""u8.ToArray(),
        """
        {"member":"n1","endpoints":["https://127.0.0.2:2379"],
        "findings":[{"check":"down","member":"n2","problem":"it is silent","remedy":"Start it."}]}
        """u8.ToArray(),
    ];

    protected override bool Run(byte[] input)
    {
        CheckView view;
        try
        {
            view = CheckCall.Read(input);
        }
        catch (Exception e) when (CheckCall.IsUnreadable(e))
        {
            return false;
        }
        Require(CheckView.Merge([view, view]).Count == view.Findings.Count, "a finding is lost or repeated");
        return true;
    }
}
