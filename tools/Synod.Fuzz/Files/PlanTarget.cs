using System.Text;
using Synod.Server.CommandLine;
using Synod.Server.Serving;
using Synod.Server.Setup;

namespace Synod.Fuzz.Files;

/// <summary>The plan in an operator's folder, and the settings that a deployment reads from a machine.</summary>
internal sealed class PlanTarget : FuzzTarget
{
    public override string Name => "plan";

    public override string[] Assemblies => ["synod", "YamlDotNet"];

    public override IEnumerable<string> Words =>
        ["members: ", "adding: ", "removing: ", "retired: ", "serve: ", "name: ", "https://", "&a ", "*a", "? ", "---"];

    public override IEnumerable<byte[]> Seeds()
    {
        var plan = ClusterPlan.Empty.With(["redis", "s3"], ["log-format=json"]) with
        {
            Members = [PlannedMember.Parse("n1=127.0.0.1"), PlannedMember.Parse("n2=https://[::1]:12380")],
            Adding = [PlannedMember.Parse("n3=localhost")],
            Removing = ["n1"],
        };
        return [BytesOf(plan.ToFile()), BytesOf(plan.SettingsOf(plan.Members[0]))];
    }

    /// <summary>It does not validate the plan, because that reads the files that the input names.</summary>
    protected override bool Run(byte[] input)
    {
        ClusterPlan plan;
        try
        {
            var values = UserFiles.ParseSettings(Encoding.UTF8.GetString(input), "the input");
            plan = values.ContainsKey(ServeSettings.Name) ? ClusterPlan.OfSettings(values) : ClusterPlan.Of(values);
        }
        catch (UserErrorException)
        {
            return false;
        }
        Require(
            plan.Members.All(static member => PlannedMember.Parse($"{member}") == member),
            "a member changes when it is written and read");
        return true;
    }

    private static byte[] BytesOf(IEnumerable<KeyValuePair<string, string>> values) =>
        Encoding.UTF8.GetBytes(UserFiles.TextOf(ClusterFolder.Generated, values));
}
