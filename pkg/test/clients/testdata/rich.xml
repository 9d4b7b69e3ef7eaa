<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="10" num_updates="3" admin_epoch="0" have-quorum="1" dc-uuid="1" cib-last-written="Fri Nov 20 12:00:00 2026" update-origin="n1" update-client="cibadmin" update-user="root">
  <configuration>
    <crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="o1" name="stonith-enabled" value="false"/><nvpair id="o2" name="dc-version" value="2.1.5-x"/><nvpair id="o3" name="cluster-infrastructure" value="corosync"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="n1"><instance_attributes id="nodes-1"><nvpair id="nodes-1-rack" name="rack" value="r1"/></instance_attributes></node><node id="2" uname="n2"/><node id="3" uname="n3"><instance_attributes id="nodes-3"><nvpair id="nodes-3-standby" name="standby" value="on"/></instance_attributes></node></nodes>
    <resources>
      <template id="T" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="T-m" name="monitor" interval="10s"/></operations></template>
      <primitive id="d1" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="d1-m"><nvpair id="d1-m-mt" name="migration-threshold" value="3"/></meta_attributes>
        <instance_attributes id="d1-i"><nvpair id="d1-i-state" name="state" value="/tmp/d1"/><nvpair id="d1-i-f" name="fake" value="x"/></instance_attributes>
        <utilization id="d1-u"><nvpair id="d1-u-cpu" name="cpu" value="2"/></utilization>
        <operations><op id="d1-mon" name="monitor" interval="10s" timeout="20s"/></operations></primitive>
      <primitive id="t1" template="T"/>
      <group id="g"><primitive id="g1" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="g2" class="ocf" provider="heartbeat" type="Dummy"/></group>
      <clone id="c"><primitive id="cd" class="ocf" provider="pacemaker" type="Dummy"/></clone>
      <clone id="m"><meta_attributes id="m-m"><nvpair id="m-m-p" name="promotable" value="true"/></meta_attributes><primitive id="st" class="ocf" provider="pacemaker" type="Stateful"/></clone>
      <clone id="u"><meta_attributes id="u-m"><nvpair id="u-m-p" name="globally-unique" value="true"/><nvpair id="u-m-x" name="clone-max" value="2"/></meta_attributes><primitive id="ud" class="ocf" provider="pacemaker" type="Dummy"/></clone>
      <primitive id="off" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="off-m"><nvpair id="off-m-tr" name="target-role" value="Stopped"/></meta_attributes></primitive>
      <primitive id="unm" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="unm-m"><nvpair id="unm-m-tr" name="is-managed" value="false"/></meta_attributes></primitive>
    </resources>
    <constraints>
      <rsc_location id="l1" rsc="d1" node="n1" score="100"/>
      <rsc_location id="cli-ban-g-on-n2" rsc="g" role="Started" node="n2" score="-INFINITY"/>
      <rsc_location id="cli-prefer-t1" rsc="t1"><rule id="cli-prefer-rule-t1" score="INFINITY" boolean-op="and"><expression id="cli-prefer-expr-t1" attribute="#uname" operation="eq" value="n2" type="string"/><date_expression id="cli-prefer-lifetime-end-t1" operation="lt" end="2020-01-01 00:00:00Z"/></rule></rsc_location>
      <rsc_colocation id="co1" rsc="d1" with-rsc="g" score="INFINITY"/>
      <rsc_colocation id="co2" rsc="g" with-rsc="m" with-rsc-role="Promoted" score="50"/>
      <rsc_order id="or1" first="m" then="g" first-action="promote" then-action="start"/>
      <rsc_ticket id="ti1" rsc="off" ticket="tA" loss-policy="stop"/>
    </constraints>
    <tags><tag id="tg"><obj_ref id="d1"/><obj_ref id="g1"/></tag></tags>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="d1" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="d1_last_0" operation_key="d1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n1" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0" op-digest="xx"/>
          <lrm_rsc_op id="d1_monitor_10000" operation_key="d1_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;6:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n1" call-id="11" rc-code="0" op-status="0" interval="10000" last-rc-change="1790000001" exec-time="12" queue-time="0" op-digest="xx"/>
        </lrm_resource>
        <lrm_resource id="st" class="ocf" provider="pacemaker" type="Stateful"><lrm_rsc_op id="st_last_0" operation_key="st_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n1" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0"/></lrm_resource>
        <lrm_resource id="cd" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="cd_last_0" operation_key="cd_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n1" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0"/></lrm_resource>
        <lrm_resource id="ud:0" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="ud:0_last_0" operation_key="ud:0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n1" call-id="22" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0"/></lrm_resource>
      </lrm_resources></lrm>
      <transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="status-1-m" name="master-st" value="10"/></instance_attributes></transient_attributes>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <lrm id="2"><lrm_resources>
        <lrm_resource id="g1" class="ocf" provider="heartbeat" type="Dummy"><lrm_rsc_op id="g1_last_0" operation_key="g1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n2" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0"/></lrm_resource>
        <lrm_resource id="t1" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="t1_last_0" operation_key="t1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n2" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0"/>
          <lrm_rsc_op id="t1_last_failure_0" operation_key="t1_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:7;7:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n2" call-id="13" rc-code="7" op-status="0" interval="10000" last-rc-change="1790000100" exec-time="5" queue-time="0" exit-reason="gone"/></lrm_resource>
        <lrm_resource id="cd" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="cd_last_0" operation_key="cd_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n2" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0"/></lrm_resource>
        <lrm_resource id="st" class="ocf" provider="pacemaker" type="Stateful"><lrm_rsc_op id="st_last_0" operation_key="st_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" transition-magic="0:0;5:1:0:aaaaaaaa-1e73-491f-a03c-8f0598bab169" on_node="n2" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1790000000" exec-time="12" queue-time="0"/></lrm_resource>
      </lrm_resources></lrm>
      <transient_attributes id="2"><instance_attributes id="status-2"><nvpair id="status-2-f" name="fail-count-t1#monitor_10000" value="1"/><nvpair id="status-2-l" name="last-failure-t1#monitor_10000" value="1790000100"/></instance_attributes></transient_attributes>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x"><lrm id="3"><lrm_resources/></lrm></node_state>
    <tickets><ticket_state id="tA" granted="true" standby="false" last-granted="1790000000"/></tickets>
  </status>
</cib>
