"use strict";
/* Return the server's response, or { problem }. `failed` means that there was no valid response. */
async function askModel(question, data) {
  try {
    const answer = await fetch(question, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(data) });
    if (answer.ok) return await answer.json();
    return { problem: `The server cannot answer: ${await answer.text()}`, failed: true };
  } catch (trouble) {
    return { problem: `The server is no longer reachable (${trouble.message}).`, failed: true };
  }
}
