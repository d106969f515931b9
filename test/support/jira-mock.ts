/** The part of Jira's API that `jira_configs` uses, with a workflow of two states. */

const TRANSITIONS = { new: [{ id: "21", name: "Done" }], done: [{ id: "11", name: "Reopen" }] };

const invalid = (errors) => Response.json({ errorMessages: [], errors }, { status: 400 });

export class JiraMock {
  readonly issues = [];
  /** Fields that are not on the project's screens. */
  readonly hidden = new Set();
  /** Fields that can be set only when an issue is created. */
  readonly fixed = new Set();
  isEditableWhenDone = true;

  respond({ method, path, body }): Response {
    const [, resource, key, part] = /\/(search|issue)(?:\/([^/]+))?(?:\/(\w+))?$/.exec(path) ?? [];
    const request = body === "" ? {} : JSON.parse(body);
    if (resource === "search") return Response.json({ issues: this.#search(request.jql) });
    const issue = this.issues.find((one) => one.key === key);
    if (part === "transitions") {
      if (method === "GET") return Response.json({ transitions: TRANSITIONS[issue.status] });
      issue.status = request.transition.id === "21" ? "done" : "new";
      return new Response(null, { status: 204 });
    }
    const { fields } = request;
    const hidden = Object.keys(fields).find((name) => this.hidden.has(name));
    if (hidden) return invalid({ [hidden]: `Field '${hidden}' cannot be set.` });
    if (/\n/.test(fields.summary ?? "")) return invalid({ summary: "contains newline characters" });
    if (fields.labels.some((label) => /\s/.test(label)))
      return invalid({ labels: "contains spaces" });
    if (method === "PUT") {
      if (issue.status === "done" && !this.isEditableWhenDone) return invalid({});
      const fixed = Object.keys(fields).find((name) => this.fixed.has(name));
      if (fixed) return invalid({ [fixed]: `Field '${fixed}' cannot be set.` });
      Object.assign(issue.fields, fields);
      return new Response(null, { status: 204 });
    }
    const created = { key: `OPS-${this.issues.length + 1}`, status: "new", fields };
    this.issues.push(created);
    return Response.json({ key: created.key }, { status: 201 });
  }

  #search(jql) {
    const [, label] = /labels="([^"]+)"/.exec(jql);
    return this.issues
      .filter(({ fields }) => fields.labels.includes(label))
      .filter(({ status }) => status !== "done" || !jql.includes("statusCategory != Done"))
      .map(({ key, status }) => ({ key, fields: { status: { statusCategory: { key: status } } } }));
  }
}
